// govmomi's simulator of vCenter with two VMs, whose disks are files in its datastore.
// It prints its address, thumbprint and the datastore's folder as JSON, and ends with its standard input.
package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net/url"
	"os"

	"github.com/vmware/govmomi"
	"github.com/vmware/govmomi/find"
	"github.com/vmware/govmomi/object"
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
	check(must(web.Reconfigure(ctx, types.VirtualMachineConfigSpec{Name: "web", Firmware: "efi", NumCPUs: 2, MemoryMB: 2048})).Wait(ctx))
	disk := must(web.Device(ctx)).SelectByType((*types.VirtualDisk)(nil))[0].(*types.VirtualDisk)
	// The second VM can't be imported.
	other := must(finder.VirtualMachine(ctx, "DC0_H0_VM1"))
	check(must(other.CreateSnapshot(ctx, "before", "", false, false)).Wait(ctx))

	simulated := model.Map().Get(web.Reference()).(*simulator.VirtualMachine)
	// The API can't shrink a disk.
	object.VirtualDeviceList(simulated.Config.Hardware.Device).FindByKey(disk.Key).(*types.VirtualDisk).CapacityInKB = 64 << 10
	// As if VMware Tools ran in it.
	guest := simulated.Guest
	guest.ToolsRunningStatus = string(types.VirtualMachineToolsRunningStatusGuestToolsRunning)
	guest.Net[0].IpAddress = []string{"192.0.2.10", "fe80::1"}

	// pyVmomi can't read empty values here.
	for _, vm := range model.Map().All("VirtualMachine") {
		runtime := &vm.(*simulator.VirtualMachine).Runtime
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
