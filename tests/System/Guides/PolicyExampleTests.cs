using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>Tries the example rules in the shipped policy against sample history, as docs/guides/changing-policy.md describes.</summary>
public sealed class PolicyExampleTests
{
    [Fact]
    public async Task Examples_TriedOnTheMadeUpHistory_ConcernRunsByEachRule()
    {
        await using var installation = await RunningInstallation.Start(workers: 0);
        await TypedClient.Type(installation, installation.Data.Root, "demo", "history", "--runs", "600");
        (await TypedClient.Type(installation, installation.Data.Root, "host", "show", "shop-web-1")).ShouldContain("cavra run list --host shop-web-1");
        // The pending approvals are for the changes themselves, not for their read-only pre-checks.
        (await TypedClient.Type(installation, installation.Data.Root, "approvals")).ShouldMatch(@"service\W+web\W+restart");
        var lines = await File.ReadAllLinesAsync(Path.Combine(WorkingCopy.Root, "policies/data.yaml"));
        var examples = Array.IndexOf(lines, "# requirements:");
        examples.ShouldBeGreaterThan(0);
        await File.WriteAllLinesAsync(
            Path.Combine(installation.Data.Root, "tried.yaml"), lines[..examples].Concat(lines[examples..].Select(l => l[2..])));

        var report = await TypedClient.Type(installation, installation.Data.Root, "policy", "try", "tried.yaml");

        foreach (var (effect, rule) in new[] { ("be denied", "friday"), ("be denied", "agents"), ("require approval from 2 people", "payments") })
            report.ShouldMatch($"(?m)^.*{effect}.*requirement\\.{rule}");
    }
}
