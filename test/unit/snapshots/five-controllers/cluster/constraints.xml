<constraints>
  <rsc_location id="fence-alpha-elsewhere" rsc="fence-alpha" node="alpha" score="-INFINITY"/>
  <rsc_location id="fence-bravo-2-elsewhere" rsc="fence-bravo-2" node="bravo-2" score="-INFINITY"/>
  <rsc_location id="fence-charlie-elsewhere" rsc="fence-charlie" node="charlie" score="-INFINITY"/>
  <rsc_location id="fence-delta-elsewhere" rsc="fence-delta" node="delta" score="-INFINITY"/>
  <rsc_location id="fence-echo-elsewhere" rsc="fence-echo" node="echo" score="-INFINITY"/>
  <rsc_location id="galera-members-only" rsc="galera-clone">
    <rule id="galera-members-only-rule" boolean-op="and" score="-INFINITY">
      <expression id="galera-members-only-alpha" attribute="#uname" operation="ne" value="alpha"/>
      <expression id="galera-members-only-bravo-2" attribute="#uname" operation="ne" value="bravo-2"/>
      <expression id="galera-members-only-charlie" attribute="#uname" operation="ne" value="charlie"/>
      <expression id="galera-members-only-delta" attribute="#uname" operation="ne" value="delta"/>
      <expression id="galera-members-only-echo" attribute="#uname" operation="ne" value="echo"/>
    </rule>
  </rsc_location>
  <rsc_location id="manila-share-ready" rsc="manila-share">
    <rule id="manila-share-ready-rule" score="-INFINITY">
      <expression id="manila-share-ready-expression" attribute="manila-share-ready" operation="not_defined"/>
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
