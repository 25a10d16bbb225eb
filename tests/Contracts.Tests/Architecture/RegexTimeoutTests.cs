using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>A timeout of <see cref="Regex"/> also expires while the machine is stalled, so only <see cref="BoundedRegex"/> may set one.</summary>
public sealed class RegexTimeoutTests
{
    [Fact]
    public void SourceCode_OutsideBoundedRegex_SetsNoTimeout()
    {
        var timeout = new Regex(
            @"matchTimeoutMilliseconds|Options(\.\w+)?,\s*(TimeSpan\.From|[0-9_]+\)\]|\w*TimeoutMs\b)",
            RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture);

        SourceTree.ListFiles("src")
            .Select(file => (File: file, Text: string.Join('\n', SourceTree.ReadLines(file))))
            .Where(source => source.Text.Contains("using System.Text.RegularExpressions;", StringComparison.Ordinal))
            .Where(source => timeout.IsMatch(source.Text))
            .Select(source => source.File)
            .ShouldBeEmpty();
    }
}
