using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Cases;

/// <summary>A policy test case: a command, the requester, hosts and time of the request, and the expected verdicts.</summary>
public sealed class PolicyCase
{
    private const string Tenant = "cases";
    private readonly RawReader _row;
    private readonly StepCommand _command;
    private readonly ImmutableDictionary<string, InventoryHost> _hosts;
    private readonly Actor _requester;
    private readonly DateTimeOffset _at;

    internal PolicyCase(RawMap row, DateTimeOffset at)
    {
        _row = new RawReader(row);
        Line = row.Mark.Line;
        _command = row["command"] is RawScalar script
            ? new StepCommand { Argv = [script.Text], Shell = true }
            : new StepCommand { Argv = _row.Texts("command") };
        _hosts = _row.List("on").OfType<RawMap>().Select(Host).ToImmutableDictionary(h => h.Name, StringComparer.Ordinal);
        _at = at;
        _requester = new Actor
        {
            Subject = _row.Map("requester")?.Text("name") ?? "ann",
            Tenant = new TenantId(Tenant),
            Roles = _row.Map("requester")?.Texts("groups") ?? [],
            Source = _row.Map("requester")?.Choice<SessionSource>("kind") ?? SessionSource.Person,
        };
    }

    /// <summary>The line number of the test case in its file.</summary>
    public int Line { get; }

    /// <summary>The command, formatted for display.</summary>
    public string Command => _command.ToString();

    /// <summary>The expected verdict for each profile column.</summary>
    public ImmutableArray<string> Verdicts => _row.Texts("verdicts");

    /// <summary>The rule that must match whenever the verdict is not <c>allow</c>, or null to accept any rule.</summary>
    public string? Rule => _row.Text("rule");

    /// <summary>The expected quorum whenever approval is required, or null to skip this check.</summary>
    public string? Approval => _row.Text("approval");

    /// <summary>Evaluates the test case against the policy in one profile.</summary>
    public CaseAnswer Judge(EnvironmentProfile profile, PolicyData data)
    {
        var question = Question(profile);
        var decision = PolicyEvaluator.Evaluate(question, data);
        if (!data.HasRequirements)
            return new CaseAnswer(decision, null);
        var environment = EnvironmentProfiles.Of(profile).Environment;
        var step = new RunbookStep
        {
            Name = "case",
            Command = _command,
            Become = question.As,
            Connector = _hosts.IsEmpty ? StepConnectorTable.Default : StepConnectorTable.DefaultWithHosts,
            Hosts = [.. _hosts.Keys.Order(StringComparer.Ordinal)],
            BlastRadius = question.BlastRadius,
            Destructive = question.Destructive,
        };
        var request = new CompileRequest
        {
            Runbook = new Runbook { RunbookId = "rb-case", Title = "case", Environments = [environment], Steps = [step] },
            Version = 1,
            RunbookDigest = "",
            Profile = profile,
            Policy = data,
            Hosts = _hosts.ToImmutableDictionary(h => h.Key, h => h.Value with { Environment = environment }, StringComparer.Ordinal),
        };
        var found = PlanCompiler.Compile(request).Plan is { } plan
            ? RequirementJudge.Judge(data, plan, ChangeRequest.Of(_requester, _row.Text("ticket") ?? "CASE-1", _at, request, plan))
            : null;
        var quorum = found is null ? null : PlanCompiler.Compile(request with { Requirements = found }).Plan?.Steps[0].Quorum;
        return new CaseAnswer(found?.With(decision, 1) ?? decision, quorum);
    }

    private PolicyQuestion Question(EnvironmentProfile profile) => new()
    {
        Profile = profile,
        Command = _command,
        BlastRadius = _row.Choice<BlastRadius>("blast_radius") ?? BlastRadius.Low,
        Destructive = _row.Bool("destructive"),
        IsOnHosts = _row.Bool("hosts") || !_hosts.IsEmpty,
        As = _row.Text("as"),
        WithoutWayBack = _row.Bool("irreversible") && EnvironmentProfiles.Of(profile).RollbackMandatory,
        Network = _row.Texts("network"),
    };

    private static InventoryHost Host(RawMap map) => new()
    {
        Name = new RawReader(map).Text("name") ?? "",
        Address = "host",
        User = "case",
        KeyCredential = "case",
        HostKeys = ["ssh-ed25519 AAAA"],
        Environment = TargetEnvironment.Prod,
        Labels = map.Fields.Where(f => f.Name != "name" && f.Value is RawScalar)
            .ToImmutableSortedDictionary(f => f.Name, f => ((RawScalar)f.Value).Text, StringComparer.Ordinal),
    };
}

/// <summary>The result of evaluating a policy test case in one profile.</summary>
/// <param name="Quorum">The required approvers, or null if no requirement demands approval.</param>
public sealed record CaseAnswer(PolicyDecision Decision, string? Quorum)
{
    /// <summary>Describes how this result differs from what the test case expects. Returns null if the result matches.</summary>
    public string? Mismatch(PolicyCase expected, string verdict)
    {
        if (Verdict != verdict)
            return $"expected {verdict}, got {Verdict}: {Decision.Reason}";
        if (Verdict is "allow")
            return null;
        if (expected.Rule is { } rule && Decision.Rules.All(r => r.Id != rule))
            return $"expected rule {rule}, but the matching rules are {string.Join(", ", Decision.Rules.Select(r => r.Id))}";
        return Verdict == "deny" || expected.Approval is not { } people || people == Quorum ? null
            : $"expected approval by {people}, got {Quorum ?? "no approval requirement"}";
    }

    /// <summary>The verdict as it is written in test case files.</summary>
    public string Verdict => Decision.Verdict switch
    {
        Cavra.Actors.Policy.Verdict.Allow => "allow",
        Cavra.Actors.Policy.Verdict.Deny => "deny",
        _ => Decision.TwoKey ? "keys" : "approval",
    };
}
