using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

public sealed class KubernetesObjectDiffTests
{
    [Theory]
    [InlineData("{'status':{'a':1},'metadata':{'resourceVersion':'1','managedFields':[1]}}", "{'status':{'a':2},'metadata':{'resourceVersion':'2'}}", "")]
    [InlineData("{'metadata':{'annotations':{}}}", "{'metadata':{'annotations':{'kubectl.kubernetes.io/last-applied-configuration':'{}'}}}", "")]
    [InlineData("{'a':1}", "{'a':'1'}", "- a: 1\n+ a: \"1\"\n")]
    [InlineData("{'a':['x','y','z']}", "{'a':['x','z','w']}", "  a:\n-   - y\n+   - w\n")]
    [InlineData("{'a':[{'name':'x'},{'name':'y'}]}", "{'a':[{'name':'y'},{'name':'x'}]}", "  a:\n-   - name: x\n+   - name: x\n")]
    [InlineData("{'a':[{'name':'x','v':1}]}", "{'a':[{'b':[1],'name':'y'}]}", "  a:\n-   - name: x\n-     v: 1\n+   - name: y\n+     b:\n+       - 1\n")]
    [InlineData(@"{'a':'1\n2\n3\n4\n'}", @"{'a':'one\n2\n3\nfour\n'}", "  a: |\n-   1\n+   one\n-   4\n+   four\n")]
    [InlineData("{}", @"{'a\nb':'x\ry\u001b'}", "+ \"a\\nb\": \"x\\ry\\u001B\"\n")]
    [InlineData("{'kind':'Secret','metadata':{'annotations':{'copy':'hunter-1'}}}", "{'kind':'Secret','metadata':{'annotations':{'copy':'hunter-2'}}}",
        "  metadata:\n    annotations:\n-     copy: *** (before)\n+     copy: *** (after)\n")]
    public void Format_ShowsOnlyChangedFieldsWithTheirPath(string before, string after, string expected) =>
        KubernetesObjectDiff.Format(Parse(before), Parse(after)).ShouldBe(expected);

    private static JsonObject Parse(string json) => JsonNode.Parse(json.Replace('\'', '"'))!.AsObject();
}
