using System.Reflection;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Tests.Uses;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests that every step field survives a restart: the field is loaded, stored, and loaded again from the stored form.</summary>
public sealed class StepFieldDefinitionsTests
{
    /// <summary>A non-default example for each field except plain text fields, together with any other fields that it requires.</summary>
    private static readonly Dictionary<string, string> Examples = new(StringComparer.Ordinal)
    {
        ["name"] = "name: Other",
        ["command"] = "command: [ls]",
        ["shell"] = "command: ls, shell: true",
        ["timeout"] = "timeout: 6m",
        ["cwd"] = "cwd: /tmp",
        ["login"] = "login: read, target: cloud/aws-prod",
        ["grace"] = "grace: 1m",
        ["blast_radius"] = "blast_radius: high",
        ["critical"] = "critical: true",
        ["destructive"] = "destructive: true",
        ["idempotent"] = "idempotent: true",
        ["irreversible"] = "irreversible: true",
        ["confidence_score"] = "confidence_score: 0.5",
        ["auto_approve_threshold"] = "auto_approve_threshold: 0.5",
        ["requires_rollback"] = "requires_rollback: true, rollback: {command: [ls], conditions: [manual]}",
        ["rollback"] = "rollback: {command: [ls]}",
        ["files"] = "files: [/srv/a], hosts: [web-1], rollback: auto",
        ["preview"] = "preview: {command: [nginx, -t], ignore: [time]}",
        ["retry"] = "retry: {max_attempts: 2, backoff: 6s}",
        ["credentials"] = "credentials: [{id: c, env: C, ttl: 1m}]",
        ["expect"] = "expect: {exit_code: 1, stdout_matches: a}",
        ["on_failure"] = "on_failure: pause",
        ["approval"] = "approval: {quorum: 1 of sre}",
        ["writable"] = "writable: [/srv/a]",
        ["network"] = "network: ['a:1']",
        ["targets"] = "targets: [a]",
        ["action_budget"] = "action_budget: {per: 1h, max: 1}, targets: [a]",
        ["connector"] = "connector: host",
        ["hosts"] = "hosts: [web-1]",
        ["inventory"] = "inventory: role=db, folder: playbooks, connector: ansible, hosts: [web-1]",
        ["folder"] = "folder: playbooks, connector: ansible, hosts: [web-1]",
        ["become"] = "become: root, hosts: [web-1]",
        ["rollout"] = "rollout: {at_once: 2, stop_after: 10%, canary: 1}, hosts: [web-1]",
        ["cluster"] = "cluster: eu",
        ["namespace"] = "namespace: shop, cluster: eu",
        ["target"] = "target: vendor/billing",
        ["lock"] = "lock: false",
        ["sql"] = "sql: SELECT 1, database: shop",
        ["database"] = "sql: SELECT 1, database: shop",
        ["guard"] = "hosts: web-1, rollback: auto, guard: {timeout: 2m}",
        ["max_rows"] = "sql: DELETE FROM t, database: shop, max_rows: 5",
        ["services"] = "services: [nginx], connector: host",
        ["id"] = "id: found",
        ["outputs"] = "outputs: [{name: a, file: b, json: /c, pattern: d}], id: found",
        ["always"] = "always: true",
        ["for_each"] = "command: [echo, '{{item}}'], for_each: [a, b]",
        ["loop"] = "\"loop\":\"steps[0]\",\"for_each\":[\"a\"],\"on_failure\":\"continue_then_fail\"",
        ["keep"] = "keep: [dump.sql.gz]",
        ["ask"] = "ask: Look",
        ["answer_within"] = "\"ask\":\"Look\",\"answer_within\":\"30m\"",
        ["answers"] = "ask: Look, answers: [yes, no]",
        ["by"] = "ask: Look, by: sre",
        ["when"] = "when: 1 == 1",
        ["check"] = "\"check\":true",
        ["wave"] = """
            "wave":{"key":"a","name":"b","hosts":["web-1"],"rollout":{"at_once":"2"}}
            """,
    };

    public static TheoryData<string> GetFieldNames() => [.. StepFieldDefinitions.All.Select(f => f.Name)];

    public static TheoryData<string> GetPlanFieldNames() => [.. StepFieldDefinitions.All.Where(f => f.ApplyToPlan is not null).Select(f => f.Name)];

    [Theory]
    [MemberData(nameof(GetFieldNames))]
    public void WriteStep_NonDefaultField_IsStored(string name)
    {
        var step = LoadExampleStep(name);

        SerializeStep(step).ShouldContain(name == "sql" ? "SELECT 1" : $"\"{name}\":");
        GetNonDefaultProperties(step).ShouldNotBeEmpty();
    }

    [Fact]
    public void All_EveryStepProperty_IsSetByAField()
    {
        var coveredProperties = StepFieldDefinitions.All.SelectMany(f => GetNonDefaultProperties(LoadExampleStep(f.Name))).ToHashSet();

        typeof(RunbookStep).GetProperties().Select(p => p.Name).Except(coveredProperties).ShouldBeEmpty("StepFields has no field that sets these");
    }

    [Theory]
    [MemberData(nameof(GetPlanFieldNames))]
    public void Compile_PlanField_IsDisplayedAndBoundIfTheWorkerActsOnIt(string name)
    {
        var field = StepFieldDefinitions.All.Single(f => f.Name == name);
        var plan = CompilePlan(LoadExampleRunbook(name));
        var step = plan.Steps.Single();

        PlannedStepFields.GetDisplayValues(step).ShouldContain(shown => shown.Name == name);
        if (field.IsInDigest)
            plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        var otherDigest = StepDigest.ComputeForStep(field.ApplyToPlan!(step, ["other"]), StepOrigin.FromPlan(plan));
        (otherDigest == step.Digest).ShouldBe(!field.IsInDigest, "what a worker carries out is in the digest that people approve");
    }

    [Fact]
    public void Compile_InputInFieldOfIncludedRunbook_IsSubstituted()
    {
        var catalog = new FakeRunbookCatalog();
        catalog.StoreRunbook("""
            runbook_id: rb-look
            title: Look
            inputs: [{name: server, required: true}]
            steps: [{name: Look, command: [uptime], description: "Is {{inputs.server}} busy?"}]
            """);
        var runbook = catalog.StoreRunbook("""
            runbook_id: rb-outer
            title: Outer
            inputs: [{name: which, default: web-1}]
            steps: [{name: Look, use: rb-look, with: {server: "{{inputs.which}}"}}]
            """);

        PlannedStepFields.GetDisplayValues(CompilePlan(runbook).Steps.Single()).ShouldBe([new("description", "Is web-1 busy?")]);
    }

    private static SessionPlan CompilePlan(Runbook runbook)
    {
        var compiled = PlanCompiler.Compile(new CompileRequest
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = "",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
        });
        compiled.Problems.ShouldBeEmpty();
        return compiled.Plan!;
    }

    private static RunbookStep LoadExampleStep(string field) => LoadExampleRunbook(field).Steps.Single();

    private static Runbook LoadExampleRunbook(string name)
    {
        var field = StepFieldDefinitions.All.Single(f => f.Name == name);
        var example = Examples.GetValueOrDefault(name) ?? (field.Shape is TextShape ? $"{name}: a" : null);
        example.ShouldNotBeNull($"say above what a step with {name} looks like");
        var head = example.StartsWith("name:", StringComparison.Ordinal) ? "" : "name: One, ";
        var tail = example.Split(':')[0] is "command" or "ask" or "sql" ? "" : ", command: [echo]";
        var text = $"{{runbook_id: rb-a, title: T, steps: [{{{head}{example}{tail}}}]}}";
        var loaded = field.IsStoredOnly
            ? RunbookLoader.LoadStored($$"""{"runbook_id":"rb-a","title":"T","steps":[{"name":"One","command":["echo"],{{example}}}]}""")
            : RunbookLoader.Load(text);
        loaded.Problems.ShouldBeEmpty(text);
        return loaded.Runbook!;
    }

    private static string SerializeStep(RunbookStep step) => NormalFormWriter.Serialize(step, StepFieldDefinitions.WriteStep);

    /// <summary>Returns the names of the properties in which the step differs from a step with default values.</summary>
    private static IEnumerable<string> GetNonDefaultProperties(RunbookStep step) =>
        from property in typeof(RunbookStep).GetProperties(BindingFlags.Instance | BindingFlags.Public)
        where JsonSerializer.Serialize(property.GetValue(step)) != JsonSerializer.Serialize(property.GetValue(DefaultStep))
        select property.Name;

    private static readonly RunbookStep DefaultStep =
        RunbookLoader.Load("{runbook_id: rb-a, title: T, steps: [{name: One, command: [echo]}]}").Runbook!.Steps.Single();
}
