using Cavra.Actors.Access;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Tests.Teams;

public sealed class AccessListTests
{
    private const string Entries = """
        preset: team
        access:
          # Payments owns its systems.
          - {id: pay, group: payments, targets: team=payments, runbooks: [pay-*], can: [run_runbooks, run_commands, approve, edit_runbooks]}
          - id: restart
            group: support
            targets: pay-1
            runbooks: [rb-restart]
            can: [run_runbooks]
          # Only on the web servers.
          - {id: flush, group: support, targets: "web-*, environment=prod", runbooks: [rb-flush], can: [run_runbooks]}

        # Unrelated.
        denied_hosts: [example.org]

        """;

    private static readonly AccessTarget[] Targets = [CreateHost("pay-1", "payments"), CreateHost("web-1", "web"), CreateHost("lb-1", "edge")];
    private static readonly AccessEntry NewEntry = new() { Id = "new", Group = "a: \"b\" #c", Targets = "x=y, z=1", Can = [AccessPermission.View] };

    [Theory]
    [InlineData("support", AccessPermission.RunRunbooks, "rb-restart", "pay-1", true)]
    [InlineData("support", AccessPermission.RunRunbooks, "rb-flush", "web-1", true)]
    [InlineData("support", AccessPermission.RunRunbooks, "rb-flush", "pay-1", false)]
    [InlineData("support", AccessPermission.RunRunbooks, "rb-restart", "pay-1 web-1", false)]
    [InlineData("support", AccessPermission.RunRunbooks, "rb-open", "pay-1", false)]
    [InlineData("support", AccessPermission.RunRunbooks, "rb-open rb-restart", "pay-1", false)]
    [InlineData("support", AccessPermission.RunCommands, "", "pay-1", false)]
    [InlineData("support", AccessPermission.View, "", "pay-1", false)]
    [InlineData("support", AccessPermission.View, "rb-restart", "pay-1", true)]
    [InlineData("support", AccessPermission.Approve, "rb-restart", "pay-1", false)]
    [InlineData("payments", AccessPermission.RunRunbooks, "rb-open", "pay-1", true)]
    [InlineData("payments", AccessPermission.RunRunbooks, "rb-pay-deploy", "pay-1 lb-1", true)]
    [InlineData("payments", AccessPermission.RunRunbooks, "rb-pay-deploy rb-flush", "pay-1", false)]
    [InlineData("payments", AccessPermission.EditRunbooks, "rb-pay-deploy", "", true)]
    [InlineData("payments", AccessPermission.EditRunbooks, "rb-open", "", false)]
    [InlineData("admin", AccessPermission.View, "", "pay-1", false)]
    [InlineData("auditor", AccessPermission.View, "rb-flush", "pay-1", true)]
    [InlineData("auditor", AccessPermission.RunCommands, "", "pay-1", false)]
    [InlineData("other", AccessPermission.RunRunbooks, "rb-open", "lb-1", true)]
    [InlineData("other", AccessPermission.RunRunbooks, "rb-open rb-pay-deploy", "lb-1", false)]
    public void Action_NeedsOneEntryForAllOfIt(string group, AccessPermission permission, string runbooks, string hosts, bool isAllowed)
    {
        var actor = new Actor { Subject = "user", Tenant = new("t"), Roles = [group] };
        var scope = new AccessScope([.. Split(runbooks)], [.. Split(hosts).Select(name => AccessTarget.CreateKey(TargetKindNames.Host, name))]);

        CreateMap(Load(Entries)).Allows(actor, permission, scope).ShouldBe(isAllowed);
    }

    [Theory]
    [InlineData("{id: a, group: g, can: [view]}")]
    [InlineData("{id: a, group: g, targets: 'team=', can: [view]}")]
    [InlineData("{id: a, group: g, targets: 'a b', can: [view]}")]
    [InlineData("{id: a, group: g, targets: ',', can: [view]}")]
    [InlineData("{id: a, group: g, targets: all, can: [edit_runbooks]}")]
    [InlineData("{id: a, group: g, targets: all, can: [fly]}")]
    [InlineData("{id: a, group: g, runbooks: [x], can: [run_commands]}")]
    [InlineData("{id: a, group: g, targets: all, can: [view]}, {id: a, group: h, targets: all, can: [view]}")]
    public void InvalidEntry_IsRefused(string entries)
    {
        PolicyData.Load($"preset: team\naccess: [{entries}]", out var problems).ShouldBeNull();
        problems[0].Path.ShouldStartWith("access[");
    }

    [Theory]
    [InlineData(Entries)]
    [InlineData("preset: team # ours\n")]
    [InlineData("access:\r\n- {id: a, group: g, targets: all, can: [view]}\r\npreset: team\r\n")]
    public void AddThenRemove_RestoresTheText(string text)
    {
        var added = AccessListEditor.Add(Load(text), NewEntry).Policy.ShouldNotBeNull();

        added.AccessRules[^1].Entry.Group.ShouldBe(NewEntry.Group);
        added.OnlyTightensPreset.ShouldBeTrue();
        AccessListEditor.Remove(added, NewEntry.Id).Policy!.Text.ShouldBe(text);
    }

    [Fact]
    public void RemoveMultilineEntry_KeepsTheNextComment() =>
        AccessListEditor.Remove(Load(Entries), "restart").Policy!.Text.ShouldContain("edit_runbooks]}\n  # Only on the web servers.\n");

    [Fact]
    public void FlowStylePolicy_IsNotEdited()
    {
        var policy = Load("{preset: team, access: [{id: a, group: g, targets: all, can: [view]}]}");

        AccessListEditor.Add(policy, NewEntry).Policy.ShouldBeNull();
        AccessListEditor.Remove(policy, "a").Policy.ShouldBeNull();
    }

    [Fact]
    public void UnreadablePolicy_ClosesEverything()
    {
        var scope = AccessScope.ForTarget(TargetKindNames.Host, "lb-1");

        CreateMap(PolicyData.CreateDenyAll(Entries, "too new")).GetGrant(AccessPermission.View, scope).IsOpen.ShouldBeFalse();
    }

    private static string[] Split(string words) => words.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static PolicyData Load(string text) => PolicyData.Load(text, out var problems).ShouldNotBeNull(string.Join('\n', problems));

    private static AccessMap CreateMap(PolicyData policy) => new(policy.AccessRules, Targets.ToDictionary(target => target.Key));

    private static AccessTarget CreateHost(string name, string team) => AccessTarget.FromInventory(new InventoryHost
    {
        Name = name,
        Address = name,
        User = "deploy",
        Environment = TargetEnvironment.Prod,
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add("team", team),
    });
}
