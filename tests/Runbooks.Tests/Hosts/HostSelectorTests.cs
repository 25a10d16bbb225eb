using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.Hosts;

public sealed class HostSelectorTests
{
    private static readonly Dictionary<string, InventoryHost> Inventory = new[]
    {
        CreateHost("web-10", "role=web", "site=fra"), CreateHost("web-2", "role=web", "site=ams"), CreateHost("web-1", "role=web", "site=fra", "group=edge blue"),
        CreateHost("db-1", "role=db", "site=fra", "group=blue"), CreateHost("plain"),
        CreateHost("web-9", "role=web") with { Environment = TargetEnvironment.Prod },
        CreateHost("web-3", "role=web", "site=fra") with { Source = "cmdb", MissingSince = DateTimeOffset.UnixEpoch },
    }.ToDictionary(h => h.Name, StringComparer.Ordinal);

    [Theory]
    [InlineData("web-10, web-2", "web-2 web-10")]
    [InlineData("web-2,", "web-2")]
    [InlineData("web-*", "web-1 web-2 web-10")]
    [InlineData("web-*, db-1", "db-1 web-1 web-2 web-10")]
    [InlineData("web-1, web-*", "web-1 web-2 web-10")]
    [InlineData("all", "db-1 plain web-1 web-2 web-10")]
    [InlineData("*", "db-1 plain web-1 web-2 web-10")]
    [InlineData("role=web", "web-1 web-2 web-10")]
    [InlineData("role=web, site=fra", "web-1 web-10")]
    [InlineData("role = web , site = fra", "web-1 web-10")]
    [InlineData("role==web, site!=fra", "web-2")]
    [InlineData("site!=fra", "plain web-2")]
    [InlineData("site=fra|ams, role!=db", "web-1 web-2 web-10")]
    [InlineData("site!=fra|ams", "plain")]
    [InlineData("site=f*", "db-1 web-1 web-10")]
    [InlineData("group=blue", "db-1 web-1")]
    [InlineData("group=edge", "web-1")]
    [InlineData("group!=edge, role=web", "web-2 web-10")]
    [InlineData("all, name!=web-2|plain", "db-1 web-1 web-10")]
    [InlineData("web-*, site=fra", "web-1 web-10")]
    public void SelectHosts_MatchingSelector_ReturnsHostsInNaturalOrder(string selector, string names)
    {
        var selection = SelectDevHosts(selector);

        selection.Problem.ShouldBeNull();
        string.Join(' ', selection.Hosts.Select(h => h.Name)).ShouldBe(names);
    }

    /// <summary>A runbook may refer to a host by any of its aliases. The host is selected only once.</summary>
    [Theory]
    [InlineData("w1", "web-1")]
    [InlineData("w1, web-1, front", "web-1")]
    [InlineData("all, name!=w1", "web-2")]
    [InlineData("name=w1|web-2", "web-1 web-2")]
    public void SelectHosts_Alias_SelectsHostOnce(string selector, string names)
    {
        var missingHost = CreateHost("front") with { Source = "ssh", MissingSince = DateTimeOffset.UnixEpoch };
        var hosts = new[] { CreateHost("web-1", "alias=w1 front"), CreateHost("web-2"), missingHost };

        var selection = HostSelector.SelectHosts(selector, hosts.ToDictionary(h => h.Name, StringComparer.Ordinal), TargetEnvironment.Dev);

        string.Join(' ', selection.Hosts.Select(h => h.Name)).ShouldBe(names, selection.Problem);
    }

    [Theory]
    [InlineData("", "empty")]
    [InlineData(" , ", "empty")]
    [InlineData("web-1, wbe-2", "wbe-2 ... not in the inventory ... web-2?")]
    [InlineData("somethingelse", "Host somethingelse is not in the inventory.")]
    [InlineData("web 1", "'web 1' ... neither")]
    [InlineData("web-9", "web-9 ... prod ... dev")]
    [InlineData("web-3", "web-3 ... no longer listed ... cmdb")]
    [InlineData("web-1, db-1, web-1", "Host web-1 is listed twice.")]
    [InlineData("web-1, site=fra", "'web-1, site=fra' ... mixes")]
    [InlineData("wbe*", "dev ... starts with 'wbe'")]
    [InlineData("role=", "'role=' ... not a valid")]
    [InlineData("=web", "'=web' ... not a valid")]
    [InlineData("site=fra||ams", "'site=fra||ams' ... not a valid")]
    [InlineData("roel=web", "'roel' ... role?")]
    [InlineData("role=wbe", "No dev hosts match 'role=wbe'. Did you mean role=web?")]
    [InlineData("site=singapore", "'site=singapore' ... ams, fra.")]
    [InlineData("role=db, site=ams", "all the labels ... 'role=db, site=ams'")]
    public void SelectHosts_NoMatch_ReturnsReasonAndSuggestion(string selector, string problem)
    {
        var selection = SelectDevHosts(selector);

        selection.Problem.ShouldMention(problem);
        selection.Hosts.ShouldBeEmpty();
    }

    [Fact]
    public void SelectHosts_EmptyEnvironment_ListsEnvironmentsWithHosts() =>
        HostSelector.SelectHosts("all", Inventory, TargetEnvironment.Staging).Problem
            .ShouldMention("no staging hosts ... 5 in dev ... 1 in prod");

    [Fact]
    public void SelectHosts_MoreThan1000Matches_ReportsCount()
    {
        var inventory = Enumerable.Range(0, 1234).Select(n => CreateHost($"n{n}")).ToDictionary(h => h.Name, StringComparer.Ordinal);

        HostSelector.SelectHosts("all", inventory, TargetEnvironment.Dev).Problem.ShouldMention("1,234 ... 1,000");
        HostSelector.SelectHosts("n1*, n99*", inventory, TargetEnvironment.Dev).Hosts.Length.ShouldBe(345 + 11);
    }

    [Theory]
    [InlineData("a>b b>c c", null)]
    [InlineData("a>a", "cycle: a -> a.")]
    [InlineData("a>b b>c c>b", "cycle: a -> b -> c -> b.")]
    [InlineData("a>b b>c", "c of b ... not in the inventory")]
    [InlineData("a>gone gone", "gone of a ... no longer listed ... cmdb")]
    [InlineData("a>prod prod", "prod of a ... prod ... dev")]
    [InlineData("a>b b>c c>d d>e e>f f>g g>h h>i i>j j", "Host a ... 8 jump hosts")]
    public void SelectHosts_UnusableJumpHostChain_ReturnsProblem(string hosts, string? problem)
    {
        var inventory = hosts.Split(' ').Select(text => text.Split('>')).Select(hop => CreateHost(hop[0]) with
        {
            JumpHost = hop.ElementAtOrDefault(1),
            Environment = hop[0] == "prod" ? TargetEnvironment.Prod : TargetEnvironment.Dev,
            Source = "cmdb",
            MissingSince = hop[0] == "gone" ? DateTimeOffset.UnixEpoch : null,
        }).ToDictionary(h => h.Name, StringComparer.Ordinal);

        HostSelector.SelectHosts("a", inventory, TargetEnvironment.Dev).Problem.ShouldMention(problem);
    }

    [Fact]
    public void SelectHosts_HostileSelector_TruncatesAndSanitizesMessage()
    {
        var problem = SelectDevHosts("x\n\u001b[31m" + new string('y', 5000)).Problem!;

        problem.Length.ShouldBeLessThan(200);
        problem.ShouldNotContain("\n");
        problem.ShouldNotContain("\u001b");
        SelectDevHosts(new string('y', HostSelector.MaxLength + 1)).Problem!.Length.ShouldBeLessThan(200);
    }

    [Theory]
    [InlineData("a2", "a10")]
    [InlineData("a", "a1")]
    [InlineData("a01", "a1")]
    [InlineData("a1", "a1b")]
    [InlineData("a99999999999999999999998", "a99999999999999999999999")]
    [InlineData("1", "a")]
    public void NaturalStringComparer_EmbeddedNumbers_ComparesNumerically(string first, string second)
    {
        NaturalStringComparer.Instance.Compare(first, second).ShouldBeLessThan(0);
        NaturalStringComparer.Instance.Compare(second, first).ShouldBeGreaterThan(0);
        NaturalStringComparer.Instance.Compare(first, first).ShouldBe(0);
    }

    private static HostSelection SelectDevHosts(string selector) => HostSelector.SelectHosts(selector, Inventory, TargetEnvironment.Dev);

    private static InventoryHost CreateHost(string name, params string[] labels) => new()
    {
        Name = name,
        Address = "192.0.2.1",
        User = "deploy",
        Environment = TargetEnvironment.Dev,
        Labels = labels.Select(l => l.Split('=')).ToImmutableSortedDictionary(l => l[0], l => l[1], StringComparer.Ordinal),
    };
}
