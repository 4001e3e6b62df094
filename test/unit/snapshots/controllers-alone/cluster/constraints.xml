<constraints>
  <rsc_location id="fence-ctl1-elsewhere" rsc="fence-ctl1" node="ctl1" score="-INFINITY"/>
  <rsc_location id="fence-ctl2-elsewhere" rsc="fence-ctl2" node="ctl2" score="-INFINITY"/>
  <rsc_location id="fence-ctl3-elsewhere" rsc="fence-ctl3" node="ctl3" score="-INFINITY"/>
  <rsc_location id="galera-members-only" rsc="galera-clone">
    <rule id="galera-members-only-rule" boolean-op="and" score="-INFINITY">
      <expression id="galera-members-only-ctl1" attribute="#uname" operation="ne" value="ctl1"/>
      <expression id="galera-members-only-ctl2" attribute="#uname" operation="ne" value="ctl2"/>
      <expression id="galera-members-only-ctl3" attribute="#uname" operation="ne" value="ctl3"/>
    </rule>
  </rsc_location>
  <rsc_colocation id="vip-internal-with-haproxy" rsc="vip-internal" with-rsc="haproxy-clone" score="INFINITY"/>
  <rsc_colocation id="vip-public-with-haproxy" rsc="vip-public" with-rsc="haproxy-clone" score="INFINITY"/>
  <rsc_location id="vip-public-with-link" rsc="vip-public">
    <rule id="vip-public-with-link-rule" score="10000">
      <expression id="vip-public-with-link-expression" attribute="external-network" operation="ne" value="no-link"/>
    </rule>
  </rsc_location>
  <rsc_location id="vip-public-with-answer" rsc="vip-public">
    <rule id="vip-public-with-answer-rule" score="10000">
      <expression id="vip-public-with-answer-expression" attribute="external-network" operation="not_defined"/>
    </rule>
  </rsc_location>
  <rsc_order id="haproxy-then-vip-internal" first="haproxy-clone" then="vip-internal" kind="Optional"/>
  <rsc_order id="haproxy-then-vip-public" first="haproxy-clone" then="vip-public" kind="Optional"/>
</constraints>
