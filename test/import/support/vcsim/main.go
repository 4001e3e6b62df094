// govmomi's simulator of vCenter with two VMs, whose disks are files in its datastore, and a VM for each OVF file among its arguments.
// It prints its address, thumbprint and the datastore's folder as JSON, and ends with its standard input.
package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/vmware/govmomi"
	"github.com/vmware/govmomi/find"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/ovf"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// deploy creates a VM as govmomi translates its description. If its name ends in cluster, it shares its SCSI bus. If in asleep, it is suspended.
func deploy(ctx context.Context, finder *find.Finder, file string) {
	envelope := must(ovf.Unmarshal(must(os.Open(file))))
	spec := must(envelope.ToConfigSpec())
	// govmomi leaves the cards' networks and addresses to its caller.
	cards := slices.DeleteFunc(envelope.VirtualSystem.VirtualHardware[0].Item, func(item ovf.ResourceAllocationSettingData) bool {
		return *item.ResourceType != ovf.EthernetAdapter
	})
	for _, change := range spec.DeviceChange {
		device := change.GetVirtualDeviceConfigSpec()
		switch each := device.Device.(type) {
		case types.BaseVirtualEthernetCard:
			card, item := each.GetVirtualEthernetCard(), cards[0]
			cards = cards[1:]
			card.Backing = must(must(finder.Network(ctx, item.Connection[0])).EthernetCardBackingInfo(ctx))
			card.DeviceInfo = &types.Description{Label: item.ElementName, Summary: item.Connection[0]}
			card.MacAddress = *item.Address
			card.Connectable = &types.VirtualDeviceConnectInfo{StartConnected: *item.AutomaticAllocation}
		case types.BaseVirtualSCSIController:
			if strings.HasSuffix(spec.Name, "cluster") {
				controller := each.GetVirtualSCSIController()
				controller.SharedBus = types.VirtualSCSISharingPhysicalSharing
				controller.DeviceInfo = &types.Description{Label: "SCSI controller 0"}
			}
		case *types.VirtualDisk:
			device.FileOperation = types.VirtualDeviceConfigSpecFileOperationCreate
			each.Backing.(*types.VirtualDiskFlatVer2BackingInfo).FileName = fmt.Sprintf("[LocalDS_0] %s/%d.vmdk", spec.Name, *each.UnitNumber)
		}
	}
	spec.Files.VmPathName = "[LocalDS_0]"
	folder := must(finder.DefaultFolder(ctx))
	check(must(folder.CreateVM(ctx, spec, must(finder.DefaultResourcePool(ctx)), nil)).Wait(ctx))
	if strings.HasSuffix(spec.Name, "asleep") {
		vm := must(finder.VirtualMachine(ctx, spec.Name))
		check(must(vm.PowerOn(ctx)).Wait(ctx))
		check(must(vm.Suspend(ctx)).Wait(ctx))
	}
}

func main() {
	ctx := context.Background()
	model := simulator.VPX()
	model.Cluster = 0
	defer model.Remove()
	check(model.Create())
	model.Service.TLS = new(tls.Config)
	model.Service.Listen = &url.URL{Host: "127.0.0.1:0", User: url.UserPassword("importer@vsphere.local", os.Getenv("VSPHERE_PASSWORD"))}
	server := model.Service.NewServer()
	defer server.Close()

	finder := find.NewFinder(must(govmomi.NewClient(ctx, server.URL, true)).Client)
	finder.SetDatacenter(must(finder.DefaultDatacenter(ctx)))
	web := must(finder.VirtualMachine(ctx, "DC0_H0_VM0"))
	check(must(web.Reconfigure(ctx, types.VirtualMachineConfigSpec{Name: "web", GuestId: "debian12_64Guest", Firmware: "efi", NumCPUs: 2, MemoryMB: 2048})).Wait(ctx))
	disk := must(web.Device(ctx)).SelectByType((*types.VirtualDisk)(nil))[0].(*types.VirtualDisk)
	// The second VM can't be imported.
	other := must(finder.VirtualMachine(ctx, "DC0_H0_VM1"))
	check(must(other.CreateSnapshot(ctx, "before", "", false, false)).Wait(ctx))

	simulated := model.Map().Get(web.Reference()).(*simulator.VirtualMachine)
	// The API can't shrink a disk.
	disk = object.VirtualDeviceList(simulated.Config.Hardware.Device).FindByKey(disk.Key).(*types.VirtualDisk)
	disk.CapacityInKB, disk.CapacityInBytes = 64<<10, 64<<20
	// As if VMware Tools ran in it.
	guest := simulated.Guest
	guest.ToolsRunningStatus = string(types.VirtualMachineToolsRunningStatusGuestToolsRunning)
	guest.Net[0].IpAddress = []string{"192.0.2.10", "fe80::1"}

	for _, file := range os.Args[1:] {
		deploy(ctx, finder, file)
	}

	for _, vm := range model.Map().All("VirtualMachine") {
		config, runtime := vm.(*simulator.VirtualMachine).Config, &vm.(*simulator.VirtualMachine).Runtime
		// The simulator's own mark.
		config.ExtraConfig = slices.DeleteFunc(config.ExtraConfig, func(each types.BaseOptionValue) bool {
			return each.GetOptionValue().Key == "govcsim"
		})
		// pyVmomi can't read empty values here.
		runtime.FaultToleranceState = types.VirtualMachineFaultToleranceStateNotConfigured
		runtime.RecordReplayState = types.VirtualMachineRecordReplayStateInactive
	}

	var store mo.Datastore
	datastore := must(finder.DefaultDatastore(ctx))
	check(datastore.Properties(ctx, datastore.Reference(), []string{"summary"}, &store))
	check(json.NewEncoder(os.Stdout).Encode(map[string]string{
		"host":       server.URL.Host,
		"thumbprint": server.CertificateInfo().ThumbprintSHA256,
		"datastore":  store.Summary.Url,
	}))
	must(io.Copy(io.Discard, os.Stdin))
}
