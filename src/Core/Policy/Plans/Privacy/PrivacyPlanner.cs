using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Privacy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Privacy;

/// <summary>Decides which values, output, artifacts and runs are private (ADR 48). The preset and the caller's interface do not matter.</summary>
public static class PrivacyPlanner
{
    public static void MarkSteps(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        var carried = new HashSet<string>(StringComparer.Ordinal);
        var isProd = EnvironmentProfileCatalog.GetRules(request.Profile).Environment == TargetEnvironment.Prod;
        var hasUnkeptData = false;
        var hasCredentials = false;
        for (var index = 0; index < steps.Count; index++)
        {
            var (step, source) = steps[index];

            // An automatic preview or an undo prints only diffs, and a database step only counts. Both have their own rules.
            if (step is not { Omitted: null, IsDryRun: false, Undo: null, Database: null, Ask: null })
                continue;
            if (step.Action is StepAction.Run && StepConnectorRegistry.GetForStep(step).SupportsScripts)
                step = MarkValues(request, step, step.Terminal is null ? new(StringComparer.Ordinal) : carried, ref hasCredentials);
            var folder = StepFolder.FindArchive(step) is { } archive ? request.Folders?.GetValueOrDefault(archive.Sha256) : null;
            var rules = ListRules(request, step, folder);
            var mayHideSudo = !step.AllHosts.IsEmpty && folder is { MayHideSudo: true };
            step = step with { HasPrivateOutput = mayHideSudo || CanPrintPrivateData(step, rules) };

            // One step can dump data for a later one to compress and keep.
            var readsPrivateData = step.HasPrivateOutput || !source.Credentials.IsEmpty;
            if (step.Keep.IsDefaultOrEmpty)
                hasUnkeptData |= readsPrivateData;
            else if (isProd)
                step = step with { HasPrivateFiles = readsPrivateData || hasUnkeptData || rules.Exists(rule => rule.UsesPrivileges) };
            steps[index] = (step, source);
        }

        MarkDumps(steps);
        if (request.UndoesPrivateData || steps.Exists(entry => ReceivesData(entry.Planned)))
            MarkAllOutput(steps);
    }

    /// <summary>Returns whether the requester pipes or uploads data to the step.</summary>
    public static bool ReceivesData(PlannedStep step) => step.Copy is { Upload: not null }
        || PipedInput.Find(step.Files) is not null
        || step.Command.Argv.Any(word => word.Contains(Actors.Kubernetes.LocalFiles.PipedManifestPath, StringComparison.Ordinal));

    /// <summary>Hides a run from viewers if a person has typed it, and it only reads private data. Its output then needs no masks.</summary>
    public static SessionPlan HideTypedReads(CompileRequest request, SessionPlan plan, Actor requester)
    {
        if (requester.Source != SessionSource.Person || plan.RunbookId != AdHocCommand.RunbookId)
            return plan;
        if (!plan.Steps.All(step => step.IsProvenReadOnly || IsUnprovenRead(request, step)))
            return plan;
        var usesOwnValues = plan.Steps.All(step => HasOnlyOwnValues(step, requester))
            && plan.Steps.Any(step => PrivateValues.AreUsedBy(step) || step.Privacy is { Sites.IsEmpty: false });
        var isPrivileged = plan.Environment != TargetEnvironment.Dev && plan.Steps.Any(IsPrivilegedRead);
        if (!usesOwnValues && !isPrivileged)
            return plan;
        plan = plan with { Digest = "", PrivateTo = requester.Subject, Steps = [.. plan.Steps.Select(ShowValues)] };
        return plan with { Digest = PlanJson.ComputeDigest(plan) };

        PlannedStep ShowValues(PlannedStep step) =>
            step.Privacy is { } privacy && HasOnlyOwnValues(step, requester) ? step with { Privacy = privacy with { ShowsValues = true } } : step;
    }

    /// <summary>The reason why a step is not a proven read can quote its arguments.</summary>
    public static PlannedGate HideValues(PlannedGate gate, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        foreach (var step in gate.StepNumbers.Select(number => steps[number - 1].Planned).Where(step => step.Privacy is not null))
            gate = gate with { Rules = [.. gate.Rules.Select(rule => rule with { Reason = PrivateValues.Hide(step.Terminal, rule.Reason) })] };
        return gate;
    }

    /// <summary>Every later step on the worker can print or keep the dump's file.</summary>
    private static void MarkDumps(List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        foreach (var (step, source) in steps.SkipWhile(entry => entry.Planned is not { Database.IsDump: true }).ToList())
        {
            var seesWorkFolder = StepConnectorRegistry.GetForStep(step) is { RunsOnWorker: true } or { UsesWorkFolderWithHosts: true };
            if (seesWorkFolder && step is { Omitted: null, Ask: null })
                steps[step.Number - 1] = (step with { HasPrivateOutput = true, HasPrivateFiles = !step.Keep.IsDefaultOrEmpty }, source);
        }
    }

    /// <summary>The data can also be in a preview step, and in the diff of a later command. A database's rows have their own rules.</summary>
    private static void MarkAllOutput(List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        foreach (var (step, source) in steps.FindAll(entry => entry.Planned is { Database: null }))
            steps[step.Number - 1] = (step with { HasPrivateOutput = true }, source);
    }

    /// <summary>A written rollback or preview prints into the same step.</summary>
    private static List<PrivateOutputRule> ListRules(CompileRequest request, PlannedStep step, FolderIndex? folder)
    {
        var preview = step.Preview is { IsAuto: false } ? PolicyQuestion.ForPreview(step, request.Profile) : null;
        var rollback = step.Rollback is { Ask: null } ? PolicyQuestion.ForRollback(step, request.Profile) : null;
        PolicyQuestion?[] questions = [PolicyQuestion.ForStep(step, request.Profile), preview, rollback];
        return [.. questions.OfType<PolicyQuestion>().SelectMany(question => PrivateOutputRule.ForCommand(question, request.Policy, folder))];
    }

    private static bool CanPrintPrivateData(PlannedStep step, List<PrivateOutputRule> rules)
    {
        if (step.Privacy is { ShowsValues: true })
            return true;

        // Any answer of a cloud can contain secrets, apart from those of the listed reads.
        if (TargetCommandRules.Find(step.Target) is not null)
            return !step.IsProvenReadOnly || TerraformSteps.RunsModule(step);

        // A host checks only a proven read's searches for credential files.
        return rules.Exists(rule => rule.CanPrintPrivateData() || (!step.IsProvenReadOnly && rule.SearchesFiles));
    }

    private static bool IsPrivilegedRead(PlannedStep step) => step.HasPrivateOutput
        || step.Decision.Rules.Any(rule => ReadGrantPlanner.IsReadRule(rule) || rule.Id == SensitiveReadRule.CredentialRuleId);

    private static bool IsUnprovenRead(CompileRequest request, PlannedStep step)
    {
        if (TargetCommandRules.IsUnprovenRead(step, request.Profile, request.Policy))
            return true;
        if (step.AllHosts.IsEmpty)
            return false;

        // No rule can mask what this prints, because the values of .env can be anywhere in it.
        var commands = PolicyQuestion.ForStep(step, request.Profile).AnalyzeCommand(request.Policy).Commands;
        return commands.Any(ContainerSecretDetector.ShowsComposeValues) && commands.All(command =>
            command is { AppearsReadOnly: true } or { Origin: CommandOrigin.StepShell } or { Program: "sudo" or "cd" or "set" }
            || ContainerSecretDetector.ShowsComposeValues(command));
    }

    // Several people can share the variables of a notebook.
    private static bool HasOnlyOwnValues(PlannedStep step, Actor requester) =>
        step.Terminal is not { Suppliers.IsDefault: false } terminal || terminal.Suppliers.All(supplier => supplier.Person == requester.Person);

    /// <param name="hasCredentials">Whether a step so far has taken in the values of a credential file.</param>
    private static PlannedStep MarkValues(CompileRequest request, PlannedStep step, HashSet<string> privateNames, ref bool hasCredentials)
    {
        if (request.Runbook.RunbookId == AdHocCommand.RunbookId)
            privateNames.UnionWith(PrivateValues.ListReceived(step).Where(PrivateValues.IsHidden).Select(variable => variable.Name));
        var mayReceive = step.HasOutsideState && privateNames.Count > 0;
        var sharesVariables = step.Terminal is not null;
        var sites = SelectSites(request, step, isRollback: false, privateNames, sharesVariables);
        var rollbackSites = SelectSites(request, step, isRollback: true, privateNames, sharesVariables);
        if (!mayReceive && sites.IsEmpty && rollbackSites.IsEmpty)
            return step;

        // A mask would corrupt what the step's author passes on. Of a runbook's values, only credentials are hidden from its requester too.
        var isRunbook = request.Runbook.RunbookId is not (AdHocCommand.RunbookId or PlannedUndo.RunbookId);
        hasCredentials |= !SelectSites(request, step, isRollback: false, [], sharesVariables: false).IsEmpty
            || !SelectSites(request, step, isRollback: true, [], sharesVariables: false).IsEmpty;
        var showsValues = !step.Outputs.IsDefaultOrEmpty || !step.Keep.IsDefaultOrEmpty || (isRunbook && !hasCredentials);
        return step with { Privacy = new() { Sites = sites, RollbackSites = rollbackSites, ShowsValues = showsValues } };
    }

    private static ImmutableArray<int> SelectSites(
        CompileRequest request, PlannedStep step, bool isRollback, HashSet<string> privateNames, bool sharesVariables)
    {
        if (isRollback && step.Rollback is not { Automatic: false, Ask: null })
            return [];
        var script = ValueSiteFinder.GetScript(isRollback ? step.Rollback!.Command : step.Command);
        var found = ValueSiteFinder.Find(script);
        if (found.IsEmpty)
            return [];
        var question = isRollback ? PolicyQuestion.ForRollback(step, request.Profile)! : PolicyQuestion.ForStep(step, request.Profile);
        return new PrivateSiteSelector(request, question, privateNames, sharesVariables).Select(script, found);
    }
}
