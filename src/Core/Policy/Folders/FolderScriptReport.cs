using Cavra.Actors.Clouds;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Folders;

/// <summary>Tells a runbook's author which of its scripts policy denies or gives a second approver. It needs no inputs or inventory.</summary>
public static class FolderScriptReport
{
    private const int MaxWarnings = 20;

    /// <param name="folders">The runbook's folders, by digest.</param>
    public static List<string> ListWarnings(Runbook runbook, IReadOnlyDictionary<string, FolderIndex> folders, PolicyData data)
    {
        var findings =
            from profile in Enum.GetValues<EnvironmentProfile>()
            let environment = EnvironmentProfileCatalog.GetRules(profile).Environment
            where runbook.Environments.Contains(environment) && (profile != EnvironmentProfile.ProdCritical || runbook.NamesCriticalProfile)
            from step in runbook.ForEnvironment(environment).EnumerateAllSteps().Select(entry => entry.Step)
            where folders.ContainsKey(step.Folder?.Sha256 ?? "")
            from part in ListCommands(step)
            let question = CreateQuestion(runbook, step, part.Command, part.Become, profile)
            from hit in FolderScriptRule.FindRestrictions(question, folders[step.Folder!.Sha256!], data)
            group environment by (Subject: $"{part.Label} '{step.Name}'", hit.Effect, hit.Rule);
        return [.. findings.OrderBy(finding => finding.Key.Effect).Take(MaxWarnings).Select(Describe)];
    }

    private static string Describe(IGrouping<(string Subject, RuleEffect Effect, RuleHit Rule), TargetEnvironment> finding)
    {
        var (subject, effect, rule) = finding.Key;
        var environments = string.Join(", ", finding.Distinct().Order().Select(environment => environment.ToWireName()));
        return $"{subject} {(effect == RuleEffect.Deny ? "is denied" : "needs two approvers")} in {environments}. {rule.Reason} [{rule.Id}]";
    }

    private static IEnumerable<(string Label, StepCommand Command, string? Become)> ListCommands(RunbookStep step)
    {
        yield return ("Step", step.Command, step.Become);
        if (step.Rollback is { IsAutomatic: false, Ask: null } rollback)
            yield return ("The rollback of step", rollback.Command, rollback.Become);
        if (step.Preview is { IsAuto: false } preview)
            yield return ("The preview of step", preview.Command, step.Become);
    }

    private static PolicyQuestion CreateQuestion(
        Runbook runbook, RunbookStep step, StepCommand command, string? become, EnvironmentProfile profile)
    {
        var connector = StepConnectorRegistry.FindByName(step.Connector)!;
        var words = command.Argv.Select(word => InputTemplateParser.ReplaceTemplates(word, GetValue));
        var isOnCloud = step.ListNamedTargets().Any(target => target.Kind == InventoryCloud.KindName);
        return new()
        {
            Profile = profile,
            Command = connector.ToPolicyCommand(command with { Argv = [.. words] }),
            IsOnHosts = connector.RequiresHosts,
            BecomeUser = connector.GetEffectiveUser(become),
            Targets = step.Targets,
            TargetRules = isOnCloud ? TargetCommandRules.ForAnyCloud : null,
            WorkingDirectory = step.Cwd,
        };

        // In a script's name, a template that remains stands for any text.
        string GetValue(string name) =>
            runbook.Inputs.FirstOrDefault(input => input.Name == name)?.Default ?? InputTemplateParser.FormatTemplate(name);
    }
}
