using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints the details of a step in a preview or an approval request.</summary>
internal static class StepDetailsPrinter
{
    /// <summary>
    /// Prints the details that an approver needs in addition to the command: the rollback and everything that the step can access.
    /// </summary>
    /// <param name="shared">The details that have been printed for all steps.</param>
    internal static void PrintStepDetails(
        CliOutputPrinter printer, PreviewStep step, bool isUndo = false, IEnumerable<(string Name, string Text)>? shared = null)
    {
        var effect = step.ReadEffect();
        var summary = effect.Action == Sessions.EffectAction.Unknown ? "unknown" : effect.ToSummary();
        if (isUndo && effect is { Action: Sessions.EffectAction.Change, Reversal: Sessions.Reversal.None })
            summary = $"undoes a change; {summary}";
        if (effect.DestroysData)
            printer.PrintAlert($"    effect   {summary}");
        else if (!IsManualStep(step))
            PrintField(printer, "effect", summary);
        var isOnlyOffered = step.Rollback.Has(nameof(Sessions.RollbackAction.IsOnlyOffered));
        if (step.Irreversible || (isOnlyOffered && effect.Reversal != Sessions.Reversal.None))
            PrintField(printer, "rollback", DescribeMissingRollback(effect));
        else if (effect.Reversal != Sessions.Reversal.None && step.Rollback.Exists)
            PrintField(printer, "rollback", step.Rollback.Command.ToWrittenText() + FormatRollbackUser(step));
        foreach (var (name, text) in ListDetails(step).Where(detail => shared?.Contains(detail) != true))
            PrintField(printer, name, text);
    }

    private static string DescribeMissingRollback(Sessions.StepEffect effect) => effect switch
    {
        { Reversal: not Sessions.Reversal.None } => "on request, from the saved objects",
        // The effect's own label says so.
        { Action: Sessions.EffectAction.Change, DestroysData: false } => "",
        _ => "none (irreversible)",
    };

    /// <summary>Prints the details that several steps all have, and returns them.</summary>
    internal static List<(string Name, string Text)> PrintShared(CliOutputPrinter printer, IReadOnlyCollection<PreviewStep> steps)
    {
        if (steps.Count < 2)
            return [];
        var shared = ListDetails(steps.First()).Where(detail => steps.All(step => ListDetails(step).Contains(detail))).ToList();
        shared.RemoveAll(detail => detail.Text.Length == 0);
        if (shared.Count > 0)
            printer.PrintLine("  all commands:");
        foreach (var (name, text) in shared)
            PrintField(printer, name, text);
        return shared;
    }

    private static IEnumerable<(string Name, string Text)> ListDetails(PreviewStep step) =>
    [
        ("skipped", step.Omitted),
        ("when", step.When),
        ("needs", step.Needs.ToText()),
        ("where", FormatLocation(step)),
        ("login", RangeListFormatter.FormatNames(step.Logins)),
        ("limit", step.Has(nameof(step.TimeoutS)) ? DurationFormat.Format(TimeSpan.FromSeconds(step.TimeoutS)) : ""),
        ("acts on", FormatLockTargets(step) + FormatActionBudget(step.ActionBudget)),
        ("changes", step.Writable.ToText()),
        ("reaches", step.Network.ToText()),
        ("gets", step.Credentials.ToText()),
        .. ListFields(step.Fields),
        .. step.Files.Select(DescribeFile),
    ];

    private static IEnumerable<(string Name, string Text)> ListFields(IEnumerable<NamedValue> fields) =>
        fields.Where(field => field.Name != Sessions.PlannedProbe.Field)
            .Select(field => (field.Name, Sessions.StepFolderFormatter.FormatField(field.Name, field.Value)));

    /// <summary>Nobody has a folder's archive to compare its digest with.</summary>
    private static (string Name, string Text) DescribeFile(InputFile file) => file.Input == Sessions.InputFile.StepFolderInputName
        ? ("uses", $"the folder {Sessions.StepFolderFormatter.GetName(file.Name)}")
        : ("file", $"{file.Name}, {file.Size} bytes, sha256 {file.Sha256}");

    /// <summary>Formats the targets that the step locks, excluding its hosts and its own target, which are listed separately.</summary>
    private static string FormatLockTargets(PreviewStep step)
    {
        var ownTarget = step.Fields.Where(field => field.Name == Actors.Targets.TargetReference.Field)
            .Select(field => field.Value.Replace('/', ':'));
        var listed = step.Hosts.Select(TargetLockNames.ForHost).Concat(ownTarget).ToHashSet();
        return RangeListFormatter.FormatNames(step.Targets.Where(t => !listed.Contains(t)));
    }

    /// <summary>Prints the fields that the runbook declares for the step.</summary>
    internal static void PrintStepFields(CliOutputPrinter printer, IEnumerable<NamedValue> fields)
    {
        foreach (var (name, text) in ListFields(fields)) PrintField(printer, name, text);
    }

    /// <summary>Returns the user that a step runs as on its hosts, or an empty string for the login user.</summary>
    internal static string GetBecomeUser(IEnumerable<NamedValue> fields) => fields.FirstOrDefault(f => f.Name == "become")?.Value ?? "";

    /// <summary>Returns whether the step runs on inventory hosts, where there is no sandbox.</summary>
    internal static bool RunsOnHosts(PreviewStep step) => step.Hosts.Count > 0;

    /// <summary>Returns whether a person performs the step instead of a command.</summary>
    internal static bool IsManualStep(PreviewStep step) => step.Fields.Any(f => f.Name == "ask");

    /// <summary>The descriptions of an undo's steps say what it leaves out. A rolling update has a similar one for each wave.</summary>
    internal static void PrintUndoWarnings(CliOutputPrinter printer, string runbookId, IEnumerable<NamedValue> fields)
    {
        foreach (var (_, warning) in ListUndoWarnings(runbookId, fields))
            printer.PrintWrapped($"warning: {warning}", "");
    }

    internal static List<(string Name, string Text)> ListUndoWarnings(string runbookId, IEnumerable<NamedValue> fields)
    {
        const int MaxWarnings = 3;
        if (runbookId != Sessions.PlannedUndo.RunbookId)
            return [];
        return [.. fields.Where(field => field.Name == "description").Select(field => (field.Name, field.Value)).Distinct().Take(MaxWarnings)];
    }

    /// <summary>Describes where the step runs: in a sandbox, on the worker's machine, or on hosts with their rollout strategy.</summary>
    private static string FormatLocation(PreviewStep step)
    {
        var hosts = step.Hosts;
        // A stored approval request can lack the details of its steps.
        if (hosts.Count == 0) return !step.Exists || IsManualStep(step) ? "" : step.Connector switch
        {
            "" or "command" => "in a sandbox on the worker",
            "host" => "on the worker's machine, read-only",
            _ => "",
        };
        return $"{FormatHostRollout(step, hosts)}, without a sandbox";
    }

    private static string FormatHostRollout(PreviewStep step, IReadOnlyList<string> hosts)
    {
        if (hosts.Count == 1) return $"on {hosts[0]}";
        var rollout = step.Rollout;
        var canary = rollout.Canary > 0 ? $", starting with {rollout.Canary}" : "";
        var stopClause = rollout.Exists && rollout.StopAfter < hosts.Count ? $", stopping after {rollout.StopAfter} failed host(s)" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"on {hosts.Count} hosts, {(rollout.Exists ? rollout.AtOnce : 1)} at a time{canary}{stopClause}: {RangeListFormatter.FormatNames(hosts)}"
        );
    }

    private static string FormatRollbackUser(PreviewStep step)
    {
        var stepUser = GetBecomeUser(step.Fields);
        var rollbackUser = step.Rollback.Become;
        return stepUser == rollbackUser || step.Rollback.Command.ToCommandText().Length == 0
            ? ""
            : $" (as {(rollbackUser.Length > 0 ? rollbackUser : "the login user")})";
    }

    // Prints a labeled value in full. The lines of a multiline value, such as a script, are aligned.
    private static void PrintField(CliOutputPrinter printer, string name, string text)
    {
        if (text.Length == 0) return;
        foreach (var line in text.TrimEnd('\n').Split('\n'))
        {
            printer.PrintLine($"    {name,-8} {line.TrimEnd('\r')}");
            name = "";
        }
    }

    private static string FormatActionBudget(PreviewBudget budget)
    {
        if (!budget.Exists) return "";
        var used = budget.Used.Select(u => u.Count).DefaultIfEmpty().Max();
        var suffix = budget.Exhausted ? ", so approval is required" : "";
        var period = TimeSpan.FromSeconds(budget.PerSeconds);
        return string.Create(CultureInfo.InvariantCulture, $" ({used} of {budget.Max} actions used in the last {period:c}{suffix})");
    }
}
