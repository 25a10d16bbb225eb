using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Cases;

/// <summary>A policy test case: a command, the requester, hosts and time of the request, and the expected verdicts.</summary>
public sealed class PolicyCase
{
    private const string Tenant = "cases";
    private readonly RawMapReader _row;
    private readonly StepCommand _command;
    private readonly ImmutableDictionary<string, InventoryHost> _hosts;
    private readonly Actor _requester;
    private readonly DateTimeOffset _requestTime;

    internal PolicyCase(RawMap row, DateTimeOffset requestTime)
    {
        _row = new RawMapReader(row);
        Line = row.Mark.Line;
        _command = row["command"] is RawScalar script
            ? new StepCommand { Argv = [script.Text], Shell = true }
            : new StepCommand { Argv = _row.GetStringList("command") };
        _hosts = _row.GetList("on").OfType<RawMap>().Select(ParseHost).ToImmutableDictionary(h => h.Name, StringComparer.Ordinal);
        _requestTime = requestTime;
        _requester = new Actor
        {
            Subject = _row.GetMap("requester")?.GetString("name") ?? "ann",
            Tenant = new TenantId(Tenant),
            Roles = _row.GetMap("requester")?.GetStringList("groups") ?? [],
            Source = _row.GetMap("requester")?.GetEnum<SessionSource>("kind") ?? SessionSource.Person,
        };
    }

    /// <summary>The line number of the test case in its file.</summary>
    public int Line { get; }

    /// <summary>The command, formatted for display.</summary>
    public string Command => _command.ToString();

    /// <summary>The expected verdict for each profile column.</summary>
    public ImmutableArray<string> ExpectedVerdicts => _row.GetStringList("verdicts");

    /// <summary>The rule that must match whenever the verdict is not <c>allow</c>, or null to accept any rule.</summary>
    public string? ExpectedRule => _row.GetString("rule");

    /// <summary>The expected quorum whenever approval is required, or null to skip this check.</summary>
    public string? ExpectedQuorum => _row.GetString("approval");

    /// <summary>Evaluates the test case against the policy in one profile.</summary>
    public PolicyCaseResult Evaluate(EnvironmentProfile profile, PolicyData data)
    {
        var question = BuildPolicyQuestion(profile);
        var decision = PolicyEvaluator.Evaluate(question, data);
        if (!data.HasRequirements)
            return new PolicyCaseResult(decision, null);
        var environment = EnvironmentProfileCatalog.GetRules(profile).Environment;
        var step = new RunbookStep
        {
            Name = "case",
            Command = _command,
            Become = question.BecomeUser,
            Connector = _hosts.IsEmpty ? StepConnectorRegistry.Default : StepConnectorRegistry.DefaultWithHosts,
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
            Inventory = TargetInventory.From(
                _hosts.ToImmutableDictionary(h => h.Key, h => h.Value with { Environment = environment }, StringComparer.Ordinal)),
        };
        var findings = PlanCompiler.Compile(request).Plan is { } plan
            ? PlanRequirementChecker.EvaluatePlan(
                data, plan, ChangeRequest.ForNewSession(_requester, _row.GetString("ticket") ?? "CASE-1", _requestTime, request, plan))
            : null;
        var quorum = findings is null ? null : PlanCompiler.Compile(request with { Requirements = findings }).Plan?.Steps[0].Quorum;
        return new PolicyCaseResult(findings?.ApplyToDecision(decision, 1) ?? decision, quorum);
    }

    private PolicyQuestion BuildPolicyQuestion(EnvironmentProfile profile) => new()
    {
        Profile = profile,
        Command = _command,
        BlastRadius = _row.GetEnum<BlastRadius>("blast_radius") ?? BlastRadius.Low,
        Destructive = _row.GetBoolean("destructive"),
        IsOnHosts = _row.GetBoolean("hosts") || !_hosts.IsEmpty,
        BecomeUser = _row.GetString("as"),
        LacksMandatoryRollback = _row.GetBoolean("irreversible") && EnvironmentProfileCatalog.GetRules(profile).RollbackMandatory,
        Network = _row.GetStringList("network"),
    };

    private static InventoryHost ParseHost(RawMap map) => new()
    {
        Name = new RawMapReader(map).GetString("name") ?? "",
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
public sealed record PolicyCaseResult(PolicyDecision Decision, string? Quorum)
{
    /// <summary>Describes how this result differs from what the test case expects. Returns null if the result matches.</summary>
    public string? DescribeMismatch(PolicyCase expected, string expectedVerdict)
    {
        if (Verdict != expectedVerdict)
            return $"expected {expectedVerdict}, got {Verdict}: {Decision.Reason}";
        if (Verdict is "allow")
            return null;
        if (expected.ExpectedRule is { } rule && Decision.Rules.All(r => r.Id != rule))
            return $"expected rule {rule}, but the matching rules are {string.Join(", ", Decision.Rules.Select(r => r.Id))}";
        return Verdict == "deny" || expected.ExpectedQuorum is not { } expectedQuorum || expectedQuorum == Quorum ? null
            : $"expected approval by {expectedQuorum}, got {Quorum ?? "no approval requirement"}";
    }

    /// <summary>The verdict as it is written in test case files.</summary>
    public string Verdict => Decision.Verdict switch
    {
        Cavra.Actors.Policy.Verdict.Allow => "allow",
        Cavra.Actors.Policy.Verdict.Deny => "deny",
        _ => Decision.TwoKey ? "keys" : "approval",
    };
}
