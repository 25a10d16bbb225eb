using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>The CLI reads the API through the typed client, so that a mistyped field does not compile.</summary>
public sealed partial class RawJsonTests
{
    [Fact]
    public void Cli_AtMost15Files_HandleRawJson()
    {
        var files = SourceTree.ListFiles("src/Cli")
            .Where(file => RawJsonRegex().IsMatch(File.ReadAllText(Path.Combine(SourceTree.Root, file))))
            .ToList();

        files.Count.ShouldBeInRange(1, 15, string.Join('\n', files));
    }

    [GeneratedRegex(@"\b(Json(Element|Node|Object|Array|Document|Property|ValueKind)|Utf8Json(Reader|Writer))\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RawJsonRegex();
}
