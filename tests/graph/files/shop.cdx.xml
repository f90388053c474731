<?xml version="1.0" encoding="UTF-8"?>
<bom xmlns="http://cyclonedx.org/schema/bom/1.6" version="1">
  <metadata>
    <tools><tool><name>scanner</name></tool></tools>
    <component type="application" bom-ref="shop"><name>shop</name><version>1</version></component>
  </metadata>
  <components>
    <component type="library" bom-ref="log">
      <group>org.example</group><name>log</name><version>2.0</version>
      <licenses><license><name>not a component</name></license></licenses>
      <purl>pkg:maven/org.example/log@2.0?type=jar</purl>
    </component>
    <component type="library" bom-ref="net">
      <supplier><name>Ann &amp; Bob</name></supplier>
      <name><![CDATA[net]]></name><version>1</version>
      <pedigree><ancestors><component type="library">
        <name>old-net</name><version>0.9</version>
        <hashes><hash alg="MD5">abababababababababababababababab</hash></hashes>
      </component></ancestors></pedigree>
    </component>
  </components>
  <services><service bom-ref="pay"><name>payments</name><version>4</version></service></services>
  <dependencies>
    <dependency ref="shop"><dependency ref="pay"><dependency ref="net"/></dependency></dependency>
    <dependency ref="net"><dependency ref="log"/></dependency>
  </dependencies>
  <compositions>
    <composition><aggregate>incomplete</aggregate><assemblies><assembly ref="net"/></assemblies></composition>
  </compositions>
</bom>
