using Cavra.Actors.Runbooks.Kubernetes;

namespace Cavra.Actors.Runbooks.Tests.Kubernetes;

public sealed class YamlDocumentSplitterTests
{
    [Theory]
    [InlineData("a: 1\n---\nb: 2", "a: 1", "b: 2")]
    [InlineData("---\r\na: \U0001F600 \u00E9\r\n--- # next\r\nb: 2\r\n", "a: \U0001F600 \u00E9", "# next\r\nb: 2")]
    [InlineData("a: |\n  x\n  ---\n  y\n...\nb: 2", "a: |\n  x\n  ---\n  y", "b: 2")]
    [InlineData("a: 1\n---b: 2\n---\nc: 3", "a: 1\n---b: 2", "c: 3")]
    [InlineData("a: 1\n---\nb: 'open\n---\nc: 3\n---\nd: 4", "a: 1", "b: 'open", "c: 3", "d: 4")]
    [InlineData("|\nx\n---\nc: 3", "|\nx", "c: 3")]
    [InlineData("[a]\0\n---\nc: 3", "[a]\0", "c: 3")]
    [InlineData("a: [1, {b\n---\nc: 3", "a: [1, {b", "c: 3")]
    [InlineData("{{- if .a }}\na: {{ .b | quote }}\n---\nc: 3", "{{- if .a }}\na: {{ .b | quote }}", "c: 3")]
    public void Split_Manifests_ReturnsEachDocument(string text, params string[] expected) => Split(text).ShouldBe(expected);

    [Fact]
    public void Split_EndlessNesting_StillFindsTheNextDocument() => Split(new string('[', 1_000_000) + "\n---\nb: 2")[^1].ShouldBe("b: 2");

    private static string[] Split(string text) =>
    [
        .. YamlDocumentSplitter.Split(text, TestContext.Current.CancellationToken).Select(part => part.Trim()).Where(part => part.Length > 0),
    ];
}
