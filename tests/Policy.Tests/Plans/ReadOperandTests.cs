using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Plans.ProductionPlanFixture;

namespace Cavra.Actors.Plans;

/// <summary>A read stays read-only when a variable or an earlier step supplies an operand, but only while the value is an operand.</summary>
public sealed class ReadOperandTests
{
    private const string Question = "{name: Which, id: which, ask: Which one, outputs: [{name: value}]}";
    private static readonly PolicyData ActivePolicy = LoadPolicy();

    [Theory]
    [InlineData("export NAMESPACE=shop\nkubectl -n $NAMESPACE get pods", "automatic")]
    [InlineData("ns=shop; pod=web-1; timeout 5 kubectl logs --namespace=$ns pod/${pod} | tail", "automatic")]
    [InlineData("LOG_DIR=/var/log; find $LOG_DIR -name '*.gz'", "automatic")]
    [InlineData("kind=secrets; kubectl get $kind", "policy_denied")]
    [InlineData("ns='shop --raw /x'; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("ns=; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("ns='*'; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("kubectl -n $ns get pods; ns=shop", "policy_denied")]
    [InlineData("false && ns=shop; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("ns=shop; read -r ns; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("ns=shop; getopts a: ns; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("ns=shop; : ${ns:=x}; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("IFS=,; ns=shop,--raw,/x; kubectl -n $ns get pods", "policy_denied")]
    [InlineData("action=-delete; find /srv $action", "rollback_required")]
    [InlineData("#!/bin/bash\n_=x; echo -delete; find /srv \"$_\"", "approval")]
    public void Compile_OperandFromVariable_IsReadOnlyOnlyForPlainConstant(string script, string expected) =>
        GetOutcome(CreateRequest(ActivePolicy, FormatScriptStep(script))).ShouldBe(expected);

    [Theory]
    [InlineData("DB_HOST=db-1; psql -h $DB_HOST -c 'select 1 from t'")]
    [InlineData("query='select 1 from t'; psql -c \"$query\"")]
    [InlineData("query='select 1 from t'; mysql -e \"$query\"")]
    public void Compile_SqlClientWithVariable_IsAutomaticOnlyWithReadOnlyTransaction(string script)
    {
        var step = PlanCompiler.Compile(CreateRequest(ActivePolicy, FormatScriptStep(script))).Plan!.Steps[0];

        ReadOnlyStepEnforcer.RestrictCommand(step, step.Command).Argv[0].Contains("READ ONLY", StringComparison.Ordinal)
            .ShouldBe(ReadOnlyStepAnalyzer.IsProvenReadOnly(step, EnvironmentProfile.ProdStandard, ActivePolicy));
    }

    [Theory]
    [InlineData("command: [kubectl, logs, 'pod/{{steps.which.value}}']", "automatic")]
    [InlineData("command: 'kubectl -n {{steps.which.value}} get pods | tail', shell: true", "automatic")]
    [InlineData("command: [kubectl, get, pods], when: steps.which.value == 'a'", "automatic")]
    [InlineData("command: 'show() { ls {{steps.which.value}}; }; show', shell: true", "approval")]
    [InlineData("command: [ls], rollback: {command: [ls, '{{steps.which.value}}']}", "approval")]
    [InlineData("command: [kubectl, '{{steps.which.value}}', pods]", "policy_denied")]
    [InlineData("command: [touch, '{{steps.which.value}}']", "rollback_required")]
    public void Compile_OperandFromEarlierStep_StaysReadOnly(string fields, string expected) =>
        GetOutcome(CreateRequest(ActivePolicy, Question, $"{{name: Work, {fields}}}")).ShouldBe(expected);

    [Fact]
    public void Compile_ReadOnlyRun_OmitsReadThatNeedsAnAnswer() =>
        PlanFixture.CompilePlan(CreateRequest(ActivePolicy, Question, "{name: Work, command: [ls, '{{steps.which.value}}']}") with { IsReadOnly = true })
            .Steps[1].Omitted.ShouldNotBeNull();

    [Theory]
    [InlineData("find /srv {{steps.which.value}}", "/var", false)]
    [InlineData("find /srv {{steps.which.value}}", "-delete", true)]
    [InlineData("a={{steps.which.value}}; find /srv $a", "x -delete", true)]
    [InlineData("show() { ls; }; show; journalctl {{steps.which.value}}", "--sync", true)]
    [InlineData("kubectl get {{steps.which.value}}", "secrets", true)]
    [InlineData("git log {{steps.which.value}}", "--format=%G?", true)]
    public void FindDenialReason_ValueIsKnown_RefusesValueThatEndsTheRead(string script, string value, bool isRefused)
    {
        var plan = PlanFixture.CompilePlan(CreateRequest(ActivePolicy, Question, FormatScriptStep(script)));
        var step = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.which.value", value)], StepOrigin.FromPlan(plan));

        (WorkerPolicyChecker.FindDenialReason(step, ActivePolicy, plan.EnvironmentProfile, plan.ValidationMode, isRollback: false) is not null)
            .ShouldBe(isRefused);
    }
}
