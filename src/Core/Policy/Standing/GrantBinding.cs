using Cavra.Actors.Digests;
using Cavra.Actors.Grants;
using Cavra.Actors.Hooks;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Standing;

/// <summary>
/// Computes what a standing approval binds. Unlike a step's digest, it leaves out the policy revision and the runbook's version number, so
/// that an unrelated edit does not stop routine work.
/// </summary>
public static class GrantBinding
{
    public static GrantVariant CreateVariant(GivenInputs inputs, PlanReply planned)
    {
        using var targets = new DigestWriter("cavra.grant-targets.v1");
        using var commands = new DigestWriter("cavra.grant-commands.v1");
        foreach (var step in ListCommandSteps(planned.Plan!))
        {
            targets.WriteStrings([.. ListTargets(step).Select(target => target.Digest)]);
            foreach (var host in step.Inventory.IsDefault ? [] : step.Inventory)
                targets.WriteString(ComputeDigest(host));
            commands.WriteStrings(step.Command.Argv).WriteStrings(step.Rollback?.Command.Argv ?? []).WriteStrings(step.Preview?.Command.Argv ?? []);
            commands.WriteString(step.Become).WriteString(step.Rollback?.Become).WriteString(step.WorkingDirectory);
            commands.WriteStrings(step.Network).WriteStrings(step.Writable).WriteStrings([.. ListCredentials(step)]);
        }

        return new(inputs, planned.InputsDigest!, targets.ComputeDigest(), commands.ComputeDigest());
    }

    /// <summary>Returns how a plan differs from what was approved, or null. With bounds, <see cref="GrantedHosts"/> compares targets.</summary>
    public static string? DescribeDifference(GrantedRuns runs, PlanReply planned)
    {
        const string OtherInputs = "The inputs are not among the approved values.";
        var isSameDefinition = runs.Bounds is not null && runs.Bounds.DefinitionDigest == planned.Definition?.Digest;
        if (planned.Plan!.RunbookDigest != runs.RunbookDigest && !isSameDefinition) return "The runbook has changed.";
        if (planned.Plan.EnvironmentProfile != runs.EnvironmentProfile) return $"The profile is {planned.Plan.EnvironmentProfile.ToWireName()}.";
        if (runs.Bounds is { } bounds && planned.Definition is { } definition)
            return bounds.Commands.Any(commands => commands.InputsDigest == definition.InputsDigest) ? null : OtherInputs;
        var approved = runs.Variants.FirstOrDefault(variant => variant.InputsDigest == planned.InputsDigest);
        if (approved is null) return OtherInputs;
        var current = CreateVariant(approved.Inputs, planned);
        if (current.TargetsDigest != approved.TargetsDigest)
            current = CreateVariant(approved.Inputs, planned with { Plan = RemoveHomeGuards(planned.Plan) });
        if (current.TargetsDigest != approved.TargetsDigest) return "The targets, or their addresses or logins, have changed.";
        return current.CommandsDigest == approved.CommandsDigest ? null : "The commands have changed.";
    }

    /// <summary>Identifies a schedule's definition. Pausing and resuming it changes nothing.</summary>
    public static string ComputeTriggerDigest(Schedule schedule)
    {
        using var digest = new DigestWriter("cavra.grant-schedule.v1");
        digest.WriteString(schedule.Owner).WriteString(schedule.RunbookId).WriteString(schedule.TicketId).WriteBoolean(schedule.OnlyReads);
        digest.WriteNumber((int?)schedule.EnvironmentProfile).WriteNumber((int?)schedule.ValidationMode);
        digest.WriteList(schedule.Inputs.Json, input => digest.WriteString(input.Key).WriteString(ComputeDigest(JsonElement.Parse(input.Value))));
        digest.WriteString(schedule.Cron).WriteNumber((int?)schedule.CronDays).WriteString(schedule.TimeZone).WriteStrings(schedule.Quiet);
        digest.WriteString(schedule.Every).WriteNumber(schedule.Anchor?.ToUnixTimeSeconds()).WriteString(schedule.Jitter);
        return digest.WriteNumber((int)schedule.CatchUp).WriteString(schedule.MaxLateness).ComputeDigest();
    }

    /// <summary>Identifies a webhook's definition. Rotating its secret changes nothing.</summary>
    public static string ComputeTriggerDigest(Hook hook)
    {
        using var digest = new DigestWriter("cavra.grant-hook.v1");
        return digest.WriteString(hook.HookId).WriteString(hook.Owner).WriteStrings([.. hook.Rules.Select(ComputeDigest)]).ComputeDigest();
    }

    internal static RunDefinition? CreateDefinition(CompileRequest request, InputValidationResult inputs)
    {
        if (request.Policy.Preset is null)
            return null;
        if (request.Runbook.RunbookId is AdHocCommand.RunbookId or PlannedUndo.RunbookId)
            return null;
        var behavior = new RunbookBehavior(request.Runbook);
        // A grant must not carry over to a version whose failures mean something else.
        var differs = request.FollowsAuthor && AuthorDecisions.ListWrittenActions(request.Runbook).Any();
        var digest = differs ? ComputeDigest($"as_written {behavior.ComputeDigest()}") : behavior.ComputeDigest();
        return new(digest, ComputeInputsDigest(inputs, behavior.HostOnlyInputs), behavior.IsRollout);
    }

    /// <summary>Lists the grants that bind one version of a runbook, and not the next.</summary>
    /// <param name="granted">The digest that each grant binds, by its ID.</param>
    public static List<string> ListEndedGrants(ImmutableArray<NamedValue> granted, Runbook before, Runbook after)
    {
        if (granted.IsDefaultOrEmpty)
            return [];
        var lost = ListDigests(before).Except(ListDigests(after), StringComparer.Ordinal).ToList();
        return [.. granted.Where(grant => lost.Contains(grant.Value)).Select(grant => grant.Name)];

        static string[] ListDigests(Runbook runbook)
        {
            var behavior = new RunbookBehavior(runbook).ComputeDigest();
            return [CanonicalRunbookSerializer.ComputeDigest(runbook), behavior, ComputeDigest($"as_written {behavior}")];
        }
    }

    internal static string ComputeInputsDigest(InputValidationResult inputs, params IReadOnlyList<string> ignored)
    {
        using var digest = new DigestWriter("cavra.grant-inputs.v1");
        foreach (var (name, value) in inputs.Values.ExceptBy(ignored, input => input.Key).OrderBy(input => input.Key, StringComparer.Ordinal))
            digest.WriteString(name).WriteString(inputs.Fingerprints.GetValueOrDefault(name, value));
        return digest.WriteList(inputs.Files, file => digest.WriteString(file.Input).WriteString(file.Sha256)).ComputeDigest();
    }

    /// <summary>Lists the steps that run a command. An automatic preview follows from the step that it previews.</summary>
    internal static IEnumerable<PlannedStep> ListCommandSteps(SessionPlan plan) =>
        plan.ListCommands().Where(step => step is { Omitted: null, Ask: null });

    /// <summary>Lists the rules for which a plan asks people.</summary>
    internal static IEnumerable<RuleHit> ListApprovalRules(SessionPlan plan) => plan.Steps
        .Where(step => step is { Omitted: null, Decision.Verdict: Verdict.RequireApproval })
        .SelectMany(step => step.Decision.Rules)
        .Concat(plan.Gates.Where(gate => !gate.Automatic).SelectMany(gate => gate.Rules));

    public static ImmutableArray<GrantTarget> ListAllTargets(SessionPlan plan) => [.. ListCommandSteps(plan).SelectMany(ListTargets).Distinct()];

    internal static IEnumerable<GrantTarget> ListTargets(PlannedStep step)
    {
        foreach (var host in step.AllHosts)
            yield return CreateTarget(host.ToStepTarget(), step with { Hosts = [host] });
        if (step.FindSingleTarget() is { } target)
            yield return CreateTarget(target, step);
    }

    internal static string ComputeDigest<T>(T target)
    {
        using var digest = new DigestWriter("cavra.grant-target.v1");
        return digest.WriteString(JsonSerializer.Serialize(target, WireJson.Options)).ComputeDigest();
    }

    /// <summary>Release 1.0.0 did not guard the login's home, so such a step had no means to become root.</summary>
    private static SessionPlan RemoveHomeGuards(SessionPlan plan) => plan with
    {
        Steps = [.. plan.Steps.Select(step => step is { Guard.IsOptional: true, HostChange.Account: null } ? RemoveEscalation(step) : step)],
    };

    private static PlannedStep RemoveEscalation(PlannedStep step) => step with
    {
        Hosts = [.. step.Hosts.Select(host => host with { BecomeMethod = default, BecomeCredential = null })],
        Credentials = step.Credentials.RemoveAll(use => use.Env is null && step.Hosts.Any(host => host.BecomeCredential == use.Id)),
    };

    private static IEnumerable<string> ListCredentials(PlannedStep step) => step.Credentials
        .Where(use => use.Env is not null || !step.AllHosts.Any(host => IsOnlyForTypedSudo(use, host)))
        .Select(use => use.Id);

    private static bool IsOnlyForTypedSudo(CredentialUse use, PlannedHost host) => host.SudoCredential == use.Id && host.BecomeCredential is null;

    private static GrantTarget CreateTarget(StepTarget target, PlannedStep step) =>
        new(target.Kind, target.Name, DescribeAccount(step), target.Digest);

    /// <summary>Names the step's users, or else the credentials with which it logs in.</summary>
    private static string DescribeAccount(PlannedStep step)
    {
        var users = StepEffectAnalyzer.ListMainUsers(step);
        if (!users.IsEmpty)
            return string.Join(", ", users);
        return string.Join(", ", TargetKinds.DescribeAccess(step).Logins.DefaultIfEmpty("the worker's account"));
    }
}
