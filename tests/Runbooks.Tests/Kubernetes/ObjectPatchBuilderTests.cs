using Cavra.Actors.Runbooks.Kubernetes;

namespace Cavra.Actors.Runbooks.Tests.Kubernetes;

public sealed class ObjectPatchBuilderTests
{
    [Theory]
    [InlineData("{data: {a/b: '1', c: '2'}}", "{data: {a/b: '3', c: '2'}}", """test /data/a~1b "1", add /data/a~1b "3" """)]
    [InlineData("{data: {a: '1'}}", "{data: {b: yes}}", """test /data/a "1", remove /data/a , test /data/b , add /data/b true""")]
    [InlineData("{c: [{name: x}, {name: z, mode: 0600}]}", "{c: [{name: x}, {name: z, mode: 0644}]}",
        """test /c/1/name "z", test /c/1/mode 384, add /c/1/mode 420""")]
    [InlineData("{args: [1, 2]}", "{args: [2]}", "test /args [1,2], add /args [2]")]
    [InlineData("{status: {ready: 1}}", "{status: {ready: 2}}", "")]
    public void Build_TestsOnlyTheEditedFields(string before, string after, string expected)
    {
        var patch = ObjectPatchBuilder.Build(ObjectPatchBuilder.ParseYaml(before), ObjectPatchBuilder.ParseYaml(after));

        string.Join(", ", patch.Select(item => $"{item!["op"]} {item["path"]} {item["value"]?.ToJsonString()}")).ShouldBe(expected.TrimEnd());
    }

    [Theory]
    [InlineData("a: [")]
    [InlineData("a: 1\n---\nb: 2")]
    [InlineData("a: &self [*self]")]
    public void ParseYaml_NotOneFiniteObject_Throws(string text) => Should.Throw<FormatException>(() => ObjectPatchBuilder.ParseYaml(text));
}
