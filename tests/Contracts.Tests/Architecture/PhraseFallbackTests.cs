using System.Text.RegularExpressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Contracts.Architecture;

public sealed class PhraseFallbackTests
{
    /// <summary>These files read the messages of other software, which has no fields for them.</summary>
    private static readonly string[] ForeignMessageReaders =
    [
        "TransientErrorDetector", "UsageErrorFormatter", "YamlErrorFormatter", "JsonTreeReader", "PlaybookFailureAnalyzer", "VaultHttpHandler",
        "GitClone", "SandboxFixCatalog", "KubernetesPreviewRecorder.Creation", "StartupErrorFormatter",
        "SudoDenialDetector", "HostNeedsTracker", "InspectionVerdict", "DatabaseClient",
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

    [Theory]
    [InlineData("/etc/a\nthe state of the service web", Reversal.State)]
    [InlineData("/etc/a\nOnly these are restored. Any other effect of the step remains.", Reversal.Partial)]
    [InlineData("/etc/a", Reversal.Unknown)]
    public void InferEffect_AutomaticRollback_NeverPromisesAnExactUndo(string restores, Reversal expected) =>
        PhraseFallback.InferEffect(false, false, isRollbackAutomatic: true, [new("restores", restores)]).Reversal.ShouldBe(expected);

    [Theory]
    [InlineData("hosts_invalid", "Step 1: Host web-1 belongs to prod, but this run is in dev.", "wrong_environment web-1 prod")]
    [InlineData("hosts_invalid", "Step 1: Host wbe-1 is not in the inventory. Did you mean web-1?", "unknown_target wbe-1 web-1")]
    [InlineData("environment_not_allowed", "rb-a can only run in dev, staging, so it cannot use prod-standard.", "environment_choice dev staging")]
    [InlineData("policy_denied", "tool is not on the allow-list of prod-standard. To allow it, add it.", "unlisted_program prod-standard")]
    [InlineData("policy_denied", "Step 1 (It belongs to prod) is denied: Frozen.", "unknown")]
    public void InferCause_ReleasedWording_IsRecognized(string code, string message, string expected)
    {
        var cause = PhraseFallback.InferCause(code, message, new Dictionary<string, string>());

        string?[] words = [cause.Kind, .. cause.Names, .. cause.Environments, cause.Suggestion, cause.Profile];
        string.Join(' ', words.OfType<string>()).ShouldBe(expected);
    }
}
