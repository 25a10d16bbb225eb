using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>Tries the example rules in the shipped policy against sample history, as docs/guides/changing-policy.md describes.</summary>
public sealed class PolicyExampleTests
{
    [Fact]
    public async Task PolicyTry_ExampleRulesOnSampleHistory_EachAffectsRuns()
    {
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0);
        await SystemTestCliRunner.RunSuccessfulCommandAsync(installation, installation.Data.Root, "demo", "history", "--runs", "600");
        (await SystemTestCliRunner.RunSuccessfulCommandAsync(installation, installation.Data.Root, "host", "show", "shop-web-1")).ShouldContain("cavra run list --host shop-web-1");
        // The pending approvals are for the changes themselves, not for their read-only pre-checks.
        (await SystemTestCliRunner.RunSuccessfulCommandAsync(installation, installation.Data.Root, "approvals")).ShouldMatch(@"service\W+web\W+restart");
        var lines = await File.ReadAllLinesAsync(Path.Combine(WorkingCopy.Root, "policies/data.yaml"));
        var examplesIndex = Array.IndexOf(lines, "# requirements:");
        examplesIndex.ShouldBeGreaterThan(0);
        await File.WriteAllLinesAsync(
            Path.Combine(installation.Data.Root, "tried.yaml"), lines[..examplesIndex].Concat(lines[examplesIndex..].Select(l => l[2..])));

        var report = await SystemTestCliRunner.RunSuccessfulCommandAsync(installation, installation.Data.Root, "policy", "try", "tried.yaml");

        foreach (var (effect, rule) in new[] { ("be denied", "friday"), ("be denied", "agents"), ("require approval from 2 people", "payments") })
            report.ShouldMatch($"(?m)^.*{effect}.*requirement\\.{rule}");
    }
}
