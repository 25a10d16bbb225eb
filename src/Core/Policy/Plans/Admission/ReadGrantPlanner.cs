using Cavra.Actors.Access;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Databases;
using Cavra.Actors.Digests;
using Cavra.Actors.Grants;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Plans.Admission;

/// <summary>
/// Records what a grant must cover to approve an ad hoc run of privileged reads. The plan keeps its gates, because grants are looked up before
/// each step.
/// </summary>
public sealed class ReadGrantPlanner(CompileRequest request)
{
    private const string AccountRuleId = "privilege.account";
    private const string ModuleAccount = "the read login with any Terraform module";

    /// <param name="ticket">The run's ticket, or null to offer a grant for no more than its own targets.</param>
    public SessionPlan Apply(SessionPlan plan, Actor requester, string? ticket = null)
    {
        var settings = request.Policy.GetApprovalSettings(request.Profile);
        if (settings is not { ShouldOfferReadGrants: true, ShouldAutoApproveReads: true } || plan.RunbookId != AdHocCommand.RunbookId)
            return plan;
        var isAgent = requester.Source == SessionSource.Agent;
        var inTicket = settings.ShouldOfferTicketGrants && ticket is not null ? new TicketReads(ticket, []) { IncludesAgents = isAgent } : null;
        if (requester.Source != SessionSource.Person && !(isAgent && inTicket is not null))
            return plan;
        if (plan.Steps.All(TerraformSteps.RunsModule))
            return OfferPlans(plan, requester, inTicket);
        if (!plan.Steps.All(step => step.IsProvenReadOnly))
            return inTicket is null || plan.PrivateTo is not null ? plan : OfferCommand(plan, requester, inTicket);

        var gated = plan.Steps.Where(step => step.Decision.Verdict != Verdict.Allow).ToList();
        if (!gated.Exists(step => step.Decision.Rules.Any(IsReadRule)) || FindScope(plan, gated, requester) is not { } scope)
            return plan;
        return WithScope(plan, scope with { Ticket = inTicket });
    }

    internal static bool IsReadRule(RuleHit hit) =>
        hit.Id is AccountRuleId or RootLoginRule.RuleId or SensitiveReadRule.DatabaseRuleId || hit == PodRead.Rule;

    internal static SessionPlan WithScope(SessionPlan plan, GrantScope? scope)
    {
        plan = plan with { Digest = "", GrantScope = scope };
        return plan with { Digest = PlanJson.ComputeDigest(plan) };
    }

    /// <summary>Covers the steps that run a module with a cloud's read login. The apply that follows them always asks.</summary>
    private SessionPlan OfferPlans(SessionPlan plan, Actor requester, TicketReads? ticket)
    {
        var reads = plan.Steps.Where(step => step.Login == TargetLogins.Read).ToList();
        var gated = plan.Steps.Where(step => !step.IsCloudChange && step.Decision.Verdict != Verdict.Allow).ToList();
        if (reads.Count == 0 || request.Mode is not null || !gated.TrueForAll(NeedsOnlyReadApproval))
            return plan;
        var targets = reads.Select(step => CreateTarget(request, step.WorkerTarget!.ToStepTarget(), ModuleAccount)).Distinct();
        return WithScope(plan, CreateScope(plan, requester, [.. targets]) with { Ticket = ticket });
    }

    /// <summary>Lets an approver declare that one command only reads, if policy asks about it only because it is unknown.</summary>
    private SessionPlan OfferCommand(SessionPlan plan, Actor requester, TicketReads ticket)
    {
        if (plan.Steps is not [{ Action: StepAction.Run, Hosts.IsDefaultOrEmpty: false, Rollback: null, HasOutsideState: false } step])
            return plan;
        if (StepEffectAnalyzer.DestroysData(step) || ReloadDetector.IsRestartOrReload(step))
            return plan;
        var others = step.Decision.Rules.RemoveAll(rule => rule.Id is UnknownProgramRule.RuleId or PolicyEvaluator.IrreversibleApprovalRule);
        var question = PolicyQuestion.ForStep(step, request.Profile);
        if (question.AnalyzeCommand(request.Policy).Commands.Any(call => SqlArgumentExtractor.HasObviousWrite(call.Program, call.Arguments)))
            return plan;
        if (!NeedsOnlyReadApproval(step with { Decision = step.Decision with { Rules = others } }) || request.Mode is not null
            || step.Terminal is { Line: { ReadsStatus: true } or { Sources.IsEmpty: false } }
            || !HostChangePlanner.AnalyzeForUndo(step, request).Operations.IsEmpty || !HostCommandAnalyzer.ReadMatches(step.Command).Calls.IsEmpty
            || CredentialReadFinder.FindRead(question, question.AnalyzeCommand(request.Policy), request.Policy) is not null)
            return plan;

        using var digest = new DigestWriter("cavra.granted-command.v1");
        digest.WriteStrings(step.Command.Argv).WriteString(step.Become).WriteString(step.WorkingDirectory).WriteString($"{step.Command.Shell}");
        // A folder or piped input can hold the script that the command runs.
        if (!step.Files.IsDefaultOrEmpty)
            digest.WriteStrings([.. step.Files.Select(file => $"{file.Input}={file.Sha256}")]);
        ImmutableArray<GrantTarget> targets = [.. step.Hosts.Select(host => CreateTarget(request, host, step.Become ?? host.User))];
        ticket = ticket with { Targets = targets, Command = step.Name, CommandDigest = digest.ComputeDigest() };
        return WithScope(plan, CreateScope(plan, requester, targets) with { Ticket = ticket });
    }

    private GrantScope? FindScope(SessionPlan plan, List<PlannedStep> gated, Actor requester)
    {
        if (request.Mode is not null || !gated.TrueForAll(NeedsOnlyReadApproval))
            return null;
        var lists = gated.SelectMany(ListVariants).Select(ListGrantableTargets).ToList();
        return lists.Exists(targets => targets.Count == 0) ? null : CreateScope(plan, requester, [.. lists.SelectMany(list => list).Distinct()]);
    }

    private GrantScope CreateScope(SessionPlan plan, Actor requester, ImmutableArray<GrantTarget> targets) => new()
    {
        Kind = GrantKind.Reads,
        Holder = requester.Source == SessionSource.Agent ? requester.Person : requester.Subject,
        Environment = plan.Environment,
        Targets = targets,
        PolicyRevision = request.Policy.ReadGrantRevision,
    };

    // A notebook's variables can differ between hosts.
    internal static IEnumerable<PlannedStep> ListVariants(PlannedStep step) =>
        step.Terminal is { State.IsDefaultOrEmpty: false } ? StepShellState.SplitByState(step).Prepend(step) : [step];

    private bool NeedsOnlyReadApproval(PlannedStep step) =>
        step is { Critical: false, Decision: { Verdict: Verdict.RequireApproval, TwoKey: false } }
        && step.Quorum == QuorumExpression.OneApprover.Text
        && step.Decision.Rules.All(IsShippedReadRule);

    // A policy's own rule can have the ID of a shipped one.
    private bool IsShippedReadRule(RuleHit hit) => (IsReadRule(hit) || hit.Id == TargetCommandRules.ReadRuleId)
        && !request.Policy.Rules.Any(rule => rule.Id == hit.Id && !rule.IsFromPreset);

    /// <summary>Returns no targets if no grant can cover the step.</summary>
    private List<GrantTarget> ListGrantableTargets(PlannedStep step)
    {
        if (step is not { Template: null, Rollback: null, Preview: null, IsDryRun: false })
            return [];
        if (step.Database is { } database)
            return IsGrantableQuery(step, database) ? [CreateDatabaseTarget(step, database)] : [];
        if (PodRead.FromPlan(step, request.Profile, request.Policy) is { } read)
            return [CreatePodTarget(step.Cluster!, read.Namespace)];
        var accounts = ListAccounts(step);
        var targets = step.AllHosts.SelectMany(host => accounts.Select(account => CreateTarget(request, host, account ?? host.User))).ToList();
        return targets.Count > 0 && IsGrantableHostRead(step) ? targets : [];
    }

    private bool IsGrantableHostRead(PlannedStep step)
    {
        var isProven = ReadOnlyStepAnalyzer.IsPrivilegedRead(step, request.Profile, request.Policy)
            || ReadOnlyStepAnalyzer.HasNoSideEffects(step with { Become = null }, request.Profile, request.Policy);
        // The decision does not name a credential file that is read through sudo.
        return isProven && ReadSearchPlanner.IsSafeOrInspected(request, step);
    }

    private static bool IsGrantableQuery(PlannedStep step, PlannedDatabase database)
    {
        var statements = SqlScript.Parse(step.Command, database.GetEngine(), out _);
        var isProven = !statements.IsEmpty && statements.All(statement => SqlScript.IsProvenRead(statement.Text, database.GetEngine()));
        return !database.CanWrite && (isProven || SqlExplainScript.ExplainsChanges(step.Command, database.GetEngine()));
    }

    private GrantTarget CreateDatabaseTarget(PlannedStep step, PlannedDatabase database)
    {
        var user = SqlExplainScript.SelectLogin(step.Command, database).User;
        return CreateTarget(request, (database with { MaxRows = null, Suppliers = default }).ToStepTarget(), user);
    }

    private GrantTarget CreatePodTarget(PlannedKubeCluster cluster, string space)
    {
        var whole = cluster with { DefaultNamespace = "", WriteNamespaces = [] };
        return CreateTarget(request, whole.ToStepTarget(), $"the pods of {space}");
    }

    internal static GrantTarget CreateTarget(CompileRequest request, PlannedHost host, string account)
    {
        var labels = request.Inventory.Get<InventoryHost>()[host.Name].Labels;
        return CreateTarget(request, (host with { Labels = labels }).ToStepTarget(), account);
    }

    private static GrantTarget CreateTarget(CompileRequest request, StepTarget target, string account)
    {
        var known = request.Inventory.Find(target.Kind, target.Name)!;
        return new(target.Kind, target.Name, account, AddAccess(request, known, target.Digest));
    }

    /// <summary>Binds the access entries that name a target, because they decide who could have approved reading it.</summary>
    private static string AddAccess(CompileRequest request, IInventoryTarget target, string targetDigest)
    {
        var rules = request.Policy.AccessRules.RemoveAll(rule => !rule.NamesTarget(AccessTarget.FromInventory(target)));
        if (rules.IsEmpty)
            return targetDigest;
        using var digest = new DigestWriter("cavra.grant-access.v1");
        digest.WriteList(rules, rule => digest.WriteString(rule.Entry.Group).WriteString(string.Join(' ', rule.Entry.Can)));
        return digest.WriteString(targetDigest).ComputeDigest();
    }

    /// <summary>Lists the accounts whose reads need approval. Null stands for the login user, when it runs a database client.</summary>
    internal List<string?> ListAccounts(PlannedStep step)
    {
        var commands = PolicyQuestion.ForStep(step, request.Profile).AnalyzeCommand(request.Policy).Commands;
        var privileged = commands.Where(command => command.BecomeUser is not null || SensitiveReadRule.DatabaseClients.Contains(command.Program));
        if (RootLoginRule.AppliesTo(step, request.Profile, request.Policy))
            privileged = commands;
        return [.. privileged.Select(command => command.BecomeUser).Distinct(StringComparer.Ordinal)];
    }
}
