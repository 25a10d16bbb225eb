using Cavra.Actors.Databases;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>A started run of a real plan, with a policy and an inventory that the test can change.</summary>
internal sealed class CompiledRun
{
    private static readonly string[] DatabaseEngines = ["postgresql", "mariadb"];

    private readonly Dictionary<string, InventoryHost> _hosts;
    private readonly Dictionary<string, KubernetesCluster> _clusters;

    /// <param name="steps">Each step as a YAML flow mapping.</param>
    /// <param name="policy">Sections to add to a minimal policy, or a whole policy that starts with its preset.</param>
    public CompiledRun(
        string[] steps, string policy = "", EnvironmentProfile profile = EnvironmentProfile.DevFlex, string? emergency = null,
        RunWindow? window = null)
    {
        var environment = EnvironmentProfileCatalog.GetRules(profile).Environment;
        _hosts = Enumerable.Range(1, 3).Select(number => CreateHost(number, environment)).ToDictionary(host => host.Name);
        _clusters = new() { ["eu"] = new() { Name = "eu", Server = "https://eu.example", Credential = "cred-eu", Environment = environment } };
        var databases = DatabaseEngines.ToDictionary(engine => engine, engine => CreateDatabase(engine, environment));
        var loaded = RunbookLoader.Load($"runbook_id: rb-test\ntitle: A test\nsteps: [{string.Join(", ", steps)}]\n");
        loaded.Problems.ShouldBeEmpty();
        var request = new CompileRequest
        {
            Runbook = loaded.Runbook!,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(loaded.Runbook!),
            Profile = profile,
            ApproveOnce = window is not null,
            WasSavedAsWritten = true,
            Policy = LoadPolicy(policy, ""),
            Inventory = TargetInventory.From(_hosts)
                .With(_clusters).With(databases),
        };
        var actor = Operator with { Roles = ["operator", OnCallRole.ForSchedule("payments")] };
        var compiled = PlanCompiler.Compile(request);
        var change = ChangeRequest.ForNewSession(actor, "INC-1", window?.StartAt ?? T0, request, compiled.Plan!);
        compiled = PlanRequirementApplier.Apply(request, compiled, change, emergency);
        compiled.Problems.ShouldBeEmpty();
        Scenario = new(compiled.Plan!, create: false)
        {
            Policy = request.Policy,
            Inventory = TargetInventory.From(_hosts).With(_clusters).With(databases),
            Targets = new() { Taken = true },
        };
        Scenario.ExecuteCommand(new CreateSession
        {
            Actor = actor,
            TicketId = "INC-1",
            Plan = compiled.Plan!,
            Origin = window is null ? null : new(SessionSource.Person, actor.Subject) { Window = window },
            Facts = new()
            {
                Requester = SessionSource.Person,
                Groups = actor.Roles,
                HostCount = _hosts.Count,
                BlastRadius = BlastRadius.Low,
                Hosts = compiled.Hosts,
            },
        });
        Scenario.AssignWorker();
    }

    public SessionScenario Scenario { get; }

    /// <summary>The number of each step that was sent to a worker, once for each attempt.</summary>
    public IEnumerable<int> DispatchedSteps =>
        Scenario.Events.OfType<PolicyDecided>().Where(e => e is { AssignmentId: not null, IsRollback: false }).Select(e => e.Step!.Value);

    public CompiledRun SetPolicy(string sections, string rules = "")
    {
        Scenario.Policy = LoadPolicy(sections, rules);
        return this;
    }

    /// <param name="edit">Returns the new host, or null to remove it.</param>
    public CompiledRun EditHost(string name, Func<InventoryHost, InventoryHost?> edit)
    {
        if (edit(_hosts[name]) is { } host) _hosts[name] = host;
        else _hosts.Remove(name);
        return this;
    }

    public CompiledRun EditCluster(Func<KubernetesCluster, KubernetesCluster> edit)
    {
        _clusters["eu"] = edit(_clusters["eu"]);
        return this;
    }

    public CompiledRun Succeed() => Finish(StepOutcome.Succeeded, StepState.Succeeded, 0);

    public CompiledRun Fail() => Finish(StepOutcome.Failed, StepState.Failed, 1);

    public void Direct(DirectiveKind directive) => Scenario.ExecuteCommand(new GiveDirective(directive, "test") { Actor = Operator });

    private CompiledRun Finish(StepOutcome outcome, StepState state, int exitCode)
    {
        var hosts = Scenario.Current.Plan.Steps[Scenario.Current.Run!.Key.Step - 1].Hosts;
        Scenario.ReportFrame(Scenario.CreateStepStarted());
        Scenario.ReportFrame(Scenario.CreateResult(outcome, exitCode) with
        {
            Hosts = [.. hosts.Select(host => new HostProgress { Host = host.Name, State = state, Outcome = outcome, ExitCode = exitCode })],
        });
        return this;
    }

    private static InventoryDatabase CreateDatabase(string engine, TargetEnvironment environment) => new()
    {
        Name = engine,
        Environment = environment,
        Url = $"{engine}://db.example/shop",
        ReadCredential = "cred-read",
        WriteCredential = "cred-write",
        AllowPreviews = true,
    };

    private static InventoryHost CreateHost(int number, TargetEnvironment environment) => new()
    {
        Name = $"web-{number}",
        Address = $"192.0.2.{number}",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAA"],
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add("team", "payments"),
        Environment = environment,
    };

    private static PolicyData LoadPolicy(string sections, string rules) => PolicyData.Load(
        sections.StartsWith("preset:", StringComparison.Ordinal) ? sections
            : $"version: 1\ntrusted_folders: [/bin, /usr/bin]\nshell_builtins: [echo]\nallow: [{{programs: [uptime]}}]\nrules: [{rules}]\n{sections}\n",
        out var problems).ShouldNotBeNull(string.Join("; ", problems));
}
