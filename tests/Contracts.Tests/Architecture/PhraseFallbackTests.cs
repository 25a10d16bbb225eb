using System.Text.RegularExpressions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Contracts.Architecture;

public sealed class PhraseFallbackTests
{
    /// <summary>These files read the messages of other software, which has no fields for them.</summary>
    private static readonly string[] ForeignMessageReaders =
    [
        "TransientErrorDetector", "UsageErrorFormatter", "YamlErrorFormatter", "JsonTreeReader", "PlaybookFailureAnalyzer", "VaultHttpHandler",
        "GitClone", "SandboxFixCatalog", "KubernetesPreviewRecorder.Creation", "StartupErrorFormatter",
        "SudoDenialDetector", "HostNeedsTracker", "InspectionVerdict", "DatabaseClient", "SqlCallResult", "MySqlDumpProgram", "PostgresDumpProgram",
    ];

    [Theory]
    [InlineData("src", "*.cs")]
    [InlineData("src/Console/src", "*.ts*")]
    public void SourceCode_OutsideTheFallback_DoesNotSearchMessages(string folder, string pattern)
    {
        var search = new Regex(
            """(message|detail|reason|problem|warning)[?!]?\.(contains|includes|startswith|endswith|indexof|match)\(\$?["'/][^,)]*[a-z]{2}""",
            RegexOptions.IgnoreCase | RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture);

        SourceTree.ListFiles(folder, pattern)
            .Where(file => !file.Contains(nameof(PhraseFallback), StringComparison.OrdinalIgnoreCase))
            .Where(file => !ForeignMessageReaders.Contains(Path.GetFileNameWithoutExtension(file)))
            .Where(file => SourceTree.ReadLines(file).Any(search.IsMatch))
            .ShouldBeEmpty();
    }
}
