using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests;

public class RunbookSearchQueryTests
{
    private static readonly Dictionary<string, InventoryHost> Inventory = new[]
    {
        CreateHost("web-1", TargetEnvironment.Dev, "web"), CreateHost("web-2", TargetEnvironment.Prod, "web"), CreateHost("db-1", TargetEnvironment.Dev, "db"),
        CreateHost("web-old", TargetEnvironment.Dev, "web") with { MissingSince = DateTimeOffset.UnixEpoch },
    }.ToDictionary(h => h.Name, StringComparer.Ordinal);

    [Theory]
    [InlineData("web-1", "label named pattern all input")]
    [InlineData("WEB-1", "label named pattern all input")]
    [InlineData("we", "label named pattern all input")]
    [InlineData("db-1", "all input target")]
    [InlineData("web-2", "")]
    [InlineData("web-old", "")]
    [InlineData("web-9", "")]
    [InlineData("disk full on web-1", "label input")]
    [InlineData("on the", "label named pattern all input target local")]
    [InlineData("%", "")]
    public void MatchesRunbook_HostName_FindsRunbooksThatCanTargetHost(string text, string expected)
    {
        var search = new RunbookSearchQuery(text, Inventory);

        var found = Runbooks.Where(r => search.MatchesRunbook(r)).Select(r => r.RunbookId[3..]);

        string.Join(' ', found).ShouldBe(expected);
    }

    [Theory]
    [InlineData("certificate expiry", "renew check steps")]
    [InlineData("Certificates expiration", "renew check steps")]
    [InlineData("renewal", "renew")]
    [InlineData("security", "check")]
    [InlineData("pires", "renew")]
    [InlineData("piry", "")]
    public void GetMatchDistance_OtherWordEndingsTagsAndDescriptions_MatchWithTitlesFirst(string text, string expected)
    {
        Runbook[] runbooks =
        [
            CreateRunbook("steps", "Restart", "description: Use this when the certificate has expired."),
            CreateRunbook("renew", "Renew a certificate before it expires", ""),
            CreateRunbook("check", "Check for expiring TLS certificate files", "tags: [security]"),
        ];
        var search = new RunbookSearchQuery(text, Inventory);

        var found = runbooks.Where(search.MatchesRunbook).OrderBy(r => search.GetMatchDistance(r)).Select(r => r.RunbookId[3..]);

        string.Join(' ', found).ShouldBe(expected);
    }

    [Fact]
    public void GetMatchDistance_HostSpecificRunbook_RanksBeforeGenericOnes()
    {
        var search = new RunbookSearchQuery("web-1", Inventory);
        var hostSpecific = CreateRunbook("made", "Restart", "inputs: [{name: where, type: hosts, default: web-1}]\nhosts: \"{{inputs.where}}\"");

        var found = Runbooks.Append(hostSpecific).Where(search.MatchesRunbook).OrderBy(r => search.GetMatchDistance(r)).Select(r => r.RunbookId[3..]);

        string.Join(' ', found).ShouldBe("named made label pattern all input");
    }

    private static readonly Runbook[] Runbooks =
    [
        CreateRunbook("label", "Full disk", "hosts: role=web"),
        CreateRunbook("named", "Restart", "hosts: [web-1]"),
        CreateRunbook("pattern", "Restart", "hosts: web-*"),
        CreateRunbook("all", "Restart", "hosts: all"),
        CreateRunbook("input", "Disk that is full", "inputs: [{name: where, type: hosts, default: role=lb}]\nhosts: \"{{inputs.where}}\""),
        CreateRunbook("target", "Restart", "", "targets: [\"host:db-1\"], "),
        CreateRunbook("local", "Full disk", ""),
    ];

    private static Runbook CreateRunbook(string id, string title, string runbookFields, string stepFields = "")
    {
        var text = $"runbook_id: rb-{id}\ntitle: {title}\nenvironments: [dev]\n{runbookFields}\nsteps:\n  - {{name: Act, {stepFields}command: [/bin/true]}}\n";
        var loaded = RunbookLoader.Load(text, RunbookFormat.Yaml);
        return loaded.Runbook ?? throw new ShouldAssertException(string.Join("; ", loaded.Problems.Select(p => p.Message)));
    }

    private static InventoryHost CreateHost(string name, TargetEnvironment environment, string role) => new()
    {
        Name = name,
        Address = name,
        User = "ops",
        Environment = environment,
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add("role", role),
    };
}
