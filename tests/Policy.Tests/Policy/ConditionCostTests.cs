using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks.Expressions;

namespace Cavra.Actors.Policy;

/// <summary>The conditions of one request share a deterministic cost limit.</summary>
public sealed class ConditionCostTests
{
    private const string NestedLoopCondition = "hosts.exists(a, hosts.exists(b, a.team != b.team))";
    private const string StepOnAllHosts = "- {name: Work, hosts: team=payments, command: [touch, /tmp/x], rollback: {command: [rm, /tmp/x]}}\n";

    [Theory]
    [InlineData(NestedLoopCondition, "deny: No")]
    [InlineData(NestedLoopCondition, "approval: 2 of approver")]
    [InlineData("hosts.all(a, hosts.all(b, true)) && false", "deny: No")]
    [InlineData("hosts.exists(loop_0, hosts.exists(loop_1, false))", "deny: No")]
    [InlineData("hosts.exists(a, a.name in hosts + hosts + hosts)", "deny: No")]
    public void Compile_RequirementExceedsCostLimit_ReturnsRefusalWithLocation(string when, string effect)
    {
        var request = FleetPlanFixture.CreateRequest($"requirements: [{{id: sites, when: \"{when}\", {effect}}}]", StepOnAllHosts, hostsPerTeam: 1000);
        var plan = PlanCompiler.Compile(request).Plan!;

        var findings = PlanRequirementChecker.EvaluatePlan(
            request.Policy, plan, FleetPlanFixture.CreateChangeRequest(request, plan), CreateBudget(left: 50_000));

        var refusal = PlanCompiler.Compile(request with { Requirements = findings }).Problems[0];
        refusal.Code.ShouldBe("condition_too_costly");
        refusal.Detail.ShouldMention("requirement sites ... policies/data.yaml, line 6 ... cannot be evaluated ... step 1 (Work)");
    }

    [Fact]
    public void Evaluate_EmergencyRuleExceedsCostLimit_GrantsNothing()
    {
        var request = FleetPlanFixture.CreateRequest($"emergencies: [{{id: e, on_call: payments, when: \"!{NestedLoopCondition}\", hosts: 100}}]", StepOnAllHosts, 100);
        var plan = PlanCompiler.Compile(request).Plan!;

        var (grant, refusal) = Emergencies.EmergencyEvaluator.Evaluate(
            request.Policy, plan, FleetPlanFixture.CreateChangeRequest(request, plan), "down", CreateBudget(left: 10_000));

        grant.ShouldBeNull();
        refusal!.Code.ShouldBe("condition_too_costly");
    }

    [Fact]
    public void EvaluatePlan_SeveralConditions_SumsTheirCosts()
    {
        var costOfOne = MeasureCost(CreateRequirements(1), StepOnAllHosts);
        var costOfTen = MeasureCost(CreateRequirements(10), StepOnAllHosts);

        costOfTen.ShouldBe(10 * costOfOne);

        static string CreateRequirements(int count) => "requirements:\n"
            + string.Concat(Enumerable.Range(0, count).Select(i => $"- {{id: r{i}, when: \"hosts.exists(h, h.team == 'x')\", deny: No}}\n"));
    }

    [Fact]
    public void EvaluatePlan_StepsOnSameHosts_EvaluatesLoopOnce()
    {
        const string Requirement = $"requirements: [{{id: a, when: \"step.number > 0 && {NestedLoopCondition}\", deny: No}}]";

        MeasureCost(Requirement, string.Concat(Enumerable.Repeat(StepOnAllHosts, 20))).ShouldBeLessThan(2 * MeasureCost(Requirement, StepOnAllHosts));
    }

    [Fact]
    public void Compile_StepConditionExceedsCostLimit_ReturnsRefusal()
    {
        // Compiling a computed pattern has a high fixed cost, so the limit is reached after few iterations.
        var request = FleetPlanFixture.CreateRequest(
            "",
            "- {name: Work, command: [df], when: \"inputs.text.exists(a, inputs.text.exists(b, false && inputs.text.matches(inputs.text)))\"}",
            runbookFields: $"inputs: [{{name: text, default: {new string('a', 100)}}}]");

        var refusal = PlanCompiler.Compile(request).Problems.ShouldHaveSingleItem();

        refusal.Code.ShouldBe("condition_too_costly");
        refusal.Detail.ShouldMention("step 1 ... cost limit ... 5,000,000");
    }

    /// <summary>The unmodified CEL library is the test oracle for the rewritten loops.</summary>
    [Theory]
    [InlineData("xs.exists(x, x > 2) && !xs.all(x, x > 2)")]
    [InlineData("xs.exists_one(x, x == -1 || x - 1 == 2)")]
    [InlineData("xs.map(x, x * 2).filter(y, y > 2) == [4, 6]")]
    [InlineData("xs.all(x, xs.exists(x, x > 2 ? true : false))")]
    [InlineData("size(xs.filter(x, x in [1, 3])) == 2 ? m.exists(k, m[k] == 'a b') : false")]
    [InlineData("[m].all(h, has(h.key) && !has(h.other))")]
    [InlineData("[m].exists(h, h.other == 'x') || true")]
    [InlineData("xs.all(x, x / 0 == 1) || xs.map(x, {'v': x})[0].v == 2")]
    public void Evaluate_RewrittenLoops_MatchCelLibrary(string text)
    {
        var variables = new Dictionary<string, object?>(StringComparer.Ordinal)
        {
            ["xs"] = new object?[] { 1L, 2L, 3L },
            ["m"] = new Dictionary<string, object?>(StringComparer.Ordinal) { ["key"] = "a b" },
        };
        object? expected = null;
        _ = Record.Exception(() => expected = new Cel.CelEnvironment(null, null).Program(text, variables));

        CelExpression.Parse(text, out _, out _)!.Evaluate(variables, new(), out _).ShouldBe(expected as bool?);
    }

    internal static long MeasureCost(string sections, string steps, int hosts = 30)
    {
        var request = FleetPlanFixture.CreateRequest(sections, steps, hosts);
        var (plan, budget) = (PlanCompiler.Compile(request).Plan!, new EvaluationBudget());
        PlanRequirementChecker.EvaluatePlan(request.Policy, plan, FleetPlanFixture.CreateChangeRequest(request, plan), budget).ShouldBeNull();
        return budget.Spent;
    }

    private static EvaluationBudget CreateBudget(long left)
    {
        var budget = new EvaluationBudget();
        budget.TryCharge(EvaluationBudget.MaxCost - left);
        return budget;
    }
}

[Trait("Tier", "Slow")]
public sealed class LargestPlanCostTests
{
    [Fact]
    public void EvaluatePlan_TypicalConditionsOn10000Steps_UsesUnderTenthOfLimit()
    {
        const string Requirements = """
            requirements:
              - {id: a, when: "hosts.exists(h, h.team == 'x') || run.hosts.exists(h, h.team == 'x')", deny: No}
              - {id: b, when: "step.number > 0 && run.hosts.filter(h, h.name.startsWith('db')).size() > 1", deny: No}
              - {id: c, when: "now.hour >= 15 && !hosts.all(h, h.team in ['payments', 'web'])", approval: 2 of approver}
            """;
        var steps = string.Join(", ", Enumerable.Range(1, 10).Select(i => $"{{name: Step {i}, command: [touch, /tmp/x]}}"));

        var cost = ConditionCostTests.MeasureCost(Requirements, $"- {{name: Each, hosts: team=payments, steps: [{steps}]}}", hosts: 1000);

        cost.ShouldBeInRange(10_000, EvaluationBudget.MaxCost / 10);
    }
}
