using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Presets;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

public sealed class InheritedRequirementTests
{
    private const string Change = "{hosts: web-1, command: [touch, /srv/a], rollback: auto}";

    private readonly Catalog _catalog = new();

    public InheritedRequirementTests()
    {
        _catalog.Save("rb-inner", $"owner: dba\nsteps: [{Change}]");
        _catalog.Save("rb-middle", $"steps: [{Change}, {{use: rb-inner}}]");
        _catalog.Save("rb-outer", $"owner: sre\nsteps: [{Change}, {{use: rb-middle}}, {Change}, {{use: rb-inner}}]");
    }

    [Theory]
    [InlineData("runbook.id == 'rb-inner'", "--x-x")]
    [InlineData("runbook.id == 'rb-middle'", "-xx--")]
    [InlineData("runbook.id == 'rb-outer'", "xxxxx")]
    [InlineData("runbook.owner == 'dba' && now.hour < 12", "--x-x")]
    [InlineData("hosts.exists(h, h.name == 'web-1' && runbook.id.startsWith('rb-in'))", "--x-x")]
    [InlineData("runbook.id == 'rb-inner' && environment == 'dev'", "-----")]
    [InlineData("runbook.id != 'rb-outer'", "-----")]
    [InlineData("runbook.owner != 'sre'", "-----")]
    public void Use_RequirementOnRunbook_DeniesOnlyItsSteps(string condition, string expected) =>
        MarkDenials(Compile(_catalog.Trace("rb-outer"), condition)).ShouldBe(expected);

    [Fact]
    public void Use_UsedRunbookWasDeleted_AppliesItsRequirementToAllSteps() =>
        MarkDenials(Compile(_catalog.Trace("rb-outer", deleted: "rb-middle"), "runbook.id == 'rb-inner'")).ShouldBe("xxxxx");

    [Fact]
    public void Use_RollingUpdateAndChecks_AreTraced()
    {
        _catalog.Save("rb-roll", $"prechecks: [{{command: [df]}}]\nsteps: [{{name: Roll, hosts: [web-1, web-2], steps: [{Change}, {Change}]}}]"
            .Replace("hosts: web-1, ", "", StringComparison.Ordinal));
        _catalog.Save("rb-top", $"steps: [{{use: rb-roll}}, {Change}]");

        MarkDenials(Compile(_catalog.Trace("rb-top"), "runbook.id == 'rb-roll'")).ShouldBe("xxxx-");
    }

    [Theory]
    [InlineData("runbook.id == 'rb-inner'", "x")]
    [InlineData("runbook.owner == 'sre'", "x")]
    [InlineData("runbook.id == 'rb-middle'", "-")]
    [InlineData("runbook.id != 'undo'", "-")]
    public void Undo_RequirementOnRunbook_FollowsTheUndoneStep(string condition, string expected)
    {
        var step = Compile(_catalog.Trace("rb-outer"), "ticket == 'NONE-1'").Steps[^1];
        var part = new UndoPart(new(new(1), "key", [step.Number], []), ["web-1"], [step]);
        var changes = new UndoableChanges("T", [part with { Runbooks = [new("rb-outer", 1, "sre")] }], []);

        MarkDenials(Compile(UndoRunbookBuilder.BuildRunbook(changes, TargetEnvironment.Prod), condition)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("runbook.id == 'rb-inner'", true)]
    [InlineData("environment == 'prod' && requester.kind == 'agent' && runbook.owner == 'dba'", true)]
    [InlineData("hosts.exists(h, h.team == 'a') && runbook.id == 'rb-inner' && !change.approved", true)]
    [InlineData("environment == 'prod' || runbook.id == 'rb-inner'", true)]
    [InlineData("environment == 'prod' && runbook.id == 'rb-other'", false)]
    [InlineData("environment == 'prod' && runbook.id != 'rb-outer'", false)]
    [InlineData("runbook.id in ['rb-inner', 'rb-outer']", false)]
    public void ListPossible_OtherFactsAreUnknown_FindsOnlyInheritedRequirements(string condition, bool isListed) =>
        InheritedRequirementRules.ListPossible(Deny(condition), new("rb-outer", 1, "sre"), new("rb-inner", 1, "dba")).Any().ShouldBe(isListed);

    private static PolicyData Deny(string condition) => TeamPlanFixture.LoadPolicy($"requirements: [{{id: r, when: \"{condition}\", deny: Never}}]");

    private static string MarkDenials(SessionPlan plan) =>
        string.Concat(plan.Steps.Where(s => s is { IsDryRun: false, Hosts.IsDefaultOrEmpty: false })
            .Select(s => s.Decision.Verdict == Verdict.Deny ? 'x' : '-'));

    private static SessionPlan Compile(Runbook runbook, string condition)
    {
        var request = TeamPlanFixture.CreateRequest([Change]) with { Runbook = runbook, Policy = Deny(condition) };
        var compiled = PlanCompiler.Compile(request);
        var actor = new Actor { Subject = "ann", Tenant = new("t") };
        var change = ChangeRequest.ForNewSession(actor, "INC-1", DateTimeOffset.UnixEpoch, request, compiled.Plan!);
        return PlanRequirementApplier.Apply(request, compiled, change, null).Plan!;
    }

    private sealed class Catalog : IUsedRunbookResolver
    {
        private readonly Dictionary<string, (Runbook Runbook, RunbookDocument Document)> _saved = [];

        public IEnumerable<string> Ids => _saved.Keys;

        public void Save(string id, string text)
        {
            var loaded = RunbookLoader.Load(text, usableRunbooks: this, defaultId: id);
            loaded.Problems.ShouldBeEmpty();
            _saved[id] = (loaded.Runbook!, new(id, 1, "", text, "application/yaml", "", default, ""));
        }

        public Runbook Trace(string id, string? deleted = null) =>
            new UsedStepTracer(_saved[id].Runbook, Ids.Where(i => i != deleted).Select(i => _saved[i].Document)).MarkSteps(_saved[id].Document);

        public VersionedRunbook FindLatestVersion(string runbookId, out string? problem)
        {
            problem = null;
            return new(_saved[runbookId].Runbook, 1);
        }
    }
}
