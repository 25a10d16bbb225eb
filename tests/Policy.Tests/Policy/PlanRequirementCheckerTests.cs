using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy;

public sealed class PlanRequirementCheckerTests
{
    private const string PaymentsRequirement = """
        - id: payments
          when: environment == "prod" && hosts.exists(h, h.team == "payments")
          approval: 2 of payments
        """;

    private const string FridayRequirement = """
        - {id: friday, when: "now.weekday == 'friday' && now.hour >= 15", zone: Europe/Berlin, deny: No changes before the weekend, except: break_glass}
        """;

    private const string AiAgentRequirement = """
        - {id: agents, when: 'requester.kind == "agent" && environment == "prod"', deny: Agents change nothing in production}
        """;

    private const string RestartCommand = "[systemctl, restart, nginx]";

    // 14:59 and 15:00 in Berlin, which is one hour ahead of UTC in winter.
    private static readonly DateTimeOffset BeforeFreeze = new(2026, 12, 18, 13, 59, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset FreezeStart = new(2026, 12, 18, 14, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("pay-1", "2 of payments")]
    [InlineData("web-1", "1 of approver")]
    [InlineData("bare-1", "1 of approver")]
    public void Compile_ProdChangeOnTeamHost_RequiresTeamApproval(string host, string quorum)
    {
        var plan = CompilePlan(PaymentsRequirement, host).Plan!;

        plan.Steps[1].Quorum.ShouldBe(quorum);
        plan.Gates.Single(g => g.StepNumbers.Contains(2)).Quorum.ShouldBe(quorum);
    }

    [Theory]
    [InlineData(ValidationMode.FinalOnly)]
    [InlineData(ValidationMode.CriticalOnly)]
    [InlineData(ValidationMode.PerPhase)]
    public void Compile_TeamHostInAnyMode_RequiresTeamApprovalFirst(ValidationMode mode)
    {
        var requirement = PaymentsRequirement.Replace("environment == \"prod\" && ", "", StringComparison.Ordinal);
        var gates = CompilePlan(requirement, "pay-1", profile: EnvironmentProfile.DevFlex, mode: mode).Plan!.Gates;

        gates.ShouldContain(g => !g.Automatic && g.BeforeStep <= 2 && g.Quorum == "2 of payments");
    }

    [Fact]
    public void Compile_TeamHost_ReasonNamesQuorumAndPolicyLine()
    {
        var hit = CompilePlan(PaymentsRequirement, "pay-1").Plan!.Steps[1].Decision.Rules.Single(r => r.Id == "requirement.payments");

        hit.Reason.ShouldMention("2 of payments ... requirement payments ... policies/data.yaml, line 7");
    }

    [Theory]
    [InlineData("1 of payments", "2 of payments")]
    [InlineData("3 of payments", "3 of payments")]
    [InlineData("1 of dba", "1 of dba and 2 of payments")]
    public void Compile_StepQuorumAndRequirement_MergesWithoutDuplicates(string stepQuorum, string mergedQuorum) =>
        CompilePlan(PaymentsRequirement, "pay-1", $"approval: {{quorum: {stepQuorum}}}").Plan!.Steps[1].Quorum.ShouldBe(mergedQuorum);

    [Fact]
    public void Compile_ReadOnlyStep_IsExemptUnlessRequirementCoversReads()
    {
        CompilePlan(PaymentsRequirement, "pay-1", command: "[df, -h, /]").Plan!.Steps[1].Quorum.ShouldBe("1 of approver");
        CompilePlan(PaymentsRequirement + "\n  reads: true", "pay-1", command: "[df, -h, /]").Plan!.Steps[1].Quorum.ShouldBe("2 of payments");
    }

    [Fact]
    public void Compile_FreezeStarts_DeniesChangeAndReportsEndTime()
    {
        CompilePlan(FridayRequirement, "web-1", now: BeforeFreeze).Problems.ShouldBeEmpty();

        var refusal = CompilePlan(FridayRequirement, "web-1", now: FreezeStart).Problems.Single();

        refusal.Code.ShouldBe("policy_denied");
        refusal.Detail.ShouldMention(
            "Step 2 (Work) ... No changes before the weekend ... friday ... line 7 ... 2026-12-19 00:00:00 +01:00 ... break-glass");
    }

    [Theory]
    // In Berlin, daylight saving time starts on 29 March and ends on 25 October.
    [InlineData("2026-03-27T13:59:00Z", false)]
    [InlineData("2026-03-27T14:00:00Z", true)]
    [InlineData("2026-04-03T12:59:00Z", false)]
    [InlineData("2026-04-03T13:00:00Z", true)]
    [InlineData("2026-10-23T13:00:00Z", true)]
    [InlineData("2026-10-30T13:00:00Z", false)]
    public void Compile_AcrossDaylightSavingChange_FreezeStartsAtSameLocalHour(string timestamp, bool denied) =>
        CompilePlan(FridayRequirement, "web-1", now: DateTimeOffset.Parse(timestamp, CultureInfo.InvariantCulture)).Problems.Length.ShouldBe(
            denied ? 1 : 0);

    [Theory]
    [InlineData("2026-03-28T12:00:00Z", "Mon 2026-03-30 00:00:00 +02:00")]
    [InlineData("2026-10-24T12:00:00Z", "Mon 2026-10-26 00:00:00 +01:00")]
    public void Compile_DaylightSavingChangeDuringFreeze_ReportsEndWithNewOffset(string timestamp, string end) =>
        CompilePlan(
            "- {id: weekend, when: \"now.weekday in ['saturday', 'sunday']\", zone: Europe/Berlin, deny: Not at weekends}", "web-1",
            now: DateTimeOffset.Parse(timestamp, CultureInfo.InvariantCulture)).Problems.Single().Detail.ShouldContain($"Allowed again from {end}.");

    [Fact]
    public void Compile_BreakGlassDuringFreeze_AllowsChangeWithReason()
    {
        var plan = CompilePlan(FridayRequirement, "web-1", now: FreezeStart, breakGlass: "bg-7");

        plan.Problems.ShouldBeEmpty();
        plan.Plan!.Steps[1].Decision.Rules.ShouldContain(r => r.Reason.Contains("break-glass bg-7 is active", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(SessionSource.Agent, 1)]
    [InlineData(SessionSource.Person, 0)]
    public void Compile_AiAgentRequirement_DeniesOnlyAiAgents(SessionSource source, int problemCount) =>
        CompilePlan(AiAgentRequirement, "web-1", source: source).Problems.Length.ShouldBe(problemCount);

    [Fact]
    public void Compile_ConditionCannotBeEvaluated_AppliesRequirement()
    {
        var refusal = CompilePlan("- {id: odd, when: 'hosts[7].name == \"x\"', deny: Odd}", "web-1").Problems.Single();

        refusal.Code.ShouldBe("policy_denied");
        refusal.Detail.ShouldMention("cannot be evaluated ... requirement applies");
    }

    [Theory]
    [InlineData("when: enviroment == 'prod', deny: R.", "requirements[0].when", "Did you mean environment?")]
    [InlineData("when: requester.kin == 'agent', deny: R.", "requirements[0].when", "Did you mean kind?")]
    [InlineData("when: now.hour = 3, deny: R.", "requirements[0].when", "use ==")]
    [InlineData("when: 'true', deny: R., zone: Europe/Berln", "requirements[0].zone", "Did you mean Europe/Berlin?")]
    [InlineData("when: 'true', approval: two of payments", "requirements[0].approval", "not a valid number of approvers")]
    [InlineData("when: 'true'", "requirements[0]", "must set either 'approval'")]
    [InlineData("when: 'true', deny: R., approval: 1 of sre", "requirements[0]", "must set either 'approval'")]
    [InlineData("when: 'true', approval: 1 of sre, except: break_glass", "requirements[0].except", "only be used together with 'deny'")]
    public void Load_InvalidRequirement_ReportsLocation(string fields, string path, string message)
    {
        PolicyData.Load(CreatePolicyYaml($"- {{id: a, {fields}}}"), out var problems).ShouldBeNull();
        problems.ShouldContain(p => p.Path == path && p.Message.Contains(message, StringComparison.Ordinal) && p.Line == 7);
    }

    /// <summary>Adding a requirement must never allow a step that was denied, or reduce the number of approvers.</summary>
    [Fact]
    public void Compile_RequirementAdded_NeverLoosensDecision()
    {
        string[] conditions =
            ["true", "false", "hosts.size() > 1", "now.hour < 12", "requester.kind == 'person'", "step.destructive", "run.blast_radius == 'high'"];
        string[] effects = ["deny: No", "approval: 1 of sre", "approval: 2 of approver", "approval: 1 of sre or 2 of dba"];
        var random = new Random(29);
        for (var round = 0; round < 60; round++)
        {
            var field = random.Next(2) == 0 ? "approval: {quorum: 1 of sre}" : "critical: true";
            var requirements = Enumerable.Range(0, random.Next(1, 4))
                .Select(i => $"- {{id: r{i}, when: \"{PickRandom(conditions)}\", {PickRandom(effects)}}}").ToList();
            var (before, after) = (CompilePlan(string.Join('\n', requirements.SkipLast(1)), "pay-1", field), CompilePlan(string.Join('\n', requirements), "pay-1", field));

            var policyText = string.Join('\n', requirements);
            GetStrictness(after).ShouldBeGreaterThanOrEqualTo(GetStrictness(before), policyText);
            after.Problems.Length.ShouldBeGreaterThanOrEqualTo(before.Problems.Length, policyText);
            GetMinApprovers(after).ShouldBeGreaterThanOrEqualTo(GetMinApprovers(before), policyText);
        }

        string PickRandom(string[] choices) => choices[random.Next(choices.Length)];
        static int GetStrictness(CompiledPlan compiled) => DecisionStrictnessComparer.GetStrictnessLevel(compiled.Plan!.Steps[1].Decision);
        static int GetMinApprovers(CompiledPlan compiled) => QuorumExpression.Parse(compiled.Plan!.Steps[1].Quorum).MinApprovers;
    }

    [Fact]
    public void Load_UncommentedExamplesInShippedFile_AreValid()
    {
        var lines = File.ReadAllLines(RepositoryPaths.GetPath("policies", "data.yaml"));
        var first = Array.IndexOf(lines, "# requirements:");
        var text = string.Join('\n', lines.Take(first).Concat(lines.Skip(first).Select(l => l.StartsWith("# ", StringComparison.Ordinal) ? l[2..] : l)));

        var data = PolicyData.Load(text, out var problems);

        problems.ShouldBeEmpty();
        data!.Requirements.Select(r => r.Id).ShouldBe(["payments", "friday", "agents"]);
    }

    private static string CreatePolicyYaml(string requirements) =>
        "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: [{programs: [systemctl, df, echo]}]\nrules: []\nrequirements:"
            + (requirements.Length == 0 ? " []" : "\n" + requirements);

    private static CompiledPlan CompilePlan(
        string requirements, string host, string field = "critical: false", string command = RestartCommand, DateTimeOffset? now = null,
        SessionSource source = SessionSource.Person, string? breakGlass = null, EnvironmentProfile profile = EnvironmentProfile.ProdStandard,
        ValidationMode? mode = null)
    {
        var environment = EnvironmentProfileCatalog.GetRules(profile).Environment;
        var request = PlanFixture.CreateRequest(profile, mode, $"hosts: {host}\n{field}", command) with
        {
            Policy = PolicyData.Load(CreatePolicyYaml(requirements), out var problems)
                ?? throw new InvalidOperationException(string.Join("; ", problems)),
            Inventory = TargetInventory.From(
                new[] { CreateHost("pay-1", "payments"), CreateHost("web-1", "web"), CreateHost("bare-1", null) }.ToImmutableDictionary(h => h.Name)),
        };
        var initialPlan = PlanCompiler.Compile(request).Plan!;
        var actor = new Actor { Subject = "ann", Tenant = new TenantId("t"), Source = source };
        var change = ChangeRequest.ForNewSession(actor, "INC-1", now ?? BeforeFreeze, request, initialPlan) with { BreakGlass = breakGlass };
        return PlanCompiler.Compile(request with { Requirements = PlanRequirementChecker.EvaluatePlan(request.Policy, initialPlan, change) });

        InventoryHost CreateHost(string name, string? team) => new()
        {
            Name = name,
            Address = name,
            User = "deploy",
            KeyCredential = "cred-key",
            HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFaKLdoaiNd5hlGNmr9VX3c0E2bTyOJZp5y0XIqfQz9a"],
            Environment = environment,
            Labels = new Dictionary<string, string?> { ["team"] = team }.Where(l => l.Value is not null)
                .ToImmutableSortedDictionary(l => l.Key, l => l.Value!, StringComparer.Ordinal),
        };
    }
}
