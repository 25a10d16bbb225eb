using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Describes what restoring has changed on a host, or would change after a conflict or in an undo.</summary>
internal static class RestoreReportFormatter
{
    internal static IEnumerable<string> ListConflicts(HostReport report)
    {
        var cause = report.Has("interrupted") ? "differs from its saved copy" : "was changed by another user or process during or after the step";
        return report.GetLines("interrupted")
            .Select(line => $"step {line[0]} did not report its end, so it may still be running. Check that its processes have ended")
            .Concat(report.GetLines("uncertain").Select(line => $"the host does not show whether the step restarted {line[0]}"))
            .Concat(report.GetLines("redeployed").Select(line => $"the container {line[0]} was replaced or removed after the step"))
            .Concat(report.GetLines("differs").Select(line => line[0]))
            .Concat(report.GetLines("conflict")
                .Select(line => line[1] == "blocked" ? $"{line[0]} cannot be checked, because {line[5]}" : $"{line[0]} {cause}"))
            .Distinct(StringComparer.Ordinal);
    }

    internal static string FormatConflicts(HostReport report, StepExecution step) =>
        string.Concat(ListConflicts(report).Select(line => line + ".\n")) + $"Restoring anyway makes this change:\n{FormatChanges(report, step, [])}";

    /// <param name="privatePaths">The files whose diff approvers get separately.</param>
    internal static string FormatUndo(HostReport report, StepExecution step, ImmutableArray<string> privatePaths) =>
        string.Concat(ListConflicts(report).Select(line => $"Warning: {line}. Approving restores it anyway.\n"))
        + FormatChanges(report, step, privatePaths)
        + string.Concat(report.GetLines("repeat").Select(line => FormatRepeat(line[0], line[1], isRunning: line[2] != "inactive")));

    /// <summary>Returns whether restoring would leave every file, service and container as it is.</summary>
    internal static bool ChangesNothing(HostReport report)
    {
        var idleCount = report.GetLines("service").Count(IsLeftRunning) + report.GetLines("left").Count();
        return !ListConflicts(report).Any() && !ListFiles(report).Any(FileChangeFormatter.Differs) && ListActions(report).Count() == idleCount;
    }

    /// <summary>Lists each file's present state, and the one to restore.</summary>
    internal static IEnumerable<(string Path, HostFile Before, HostFile After)> ListFiles(HostReport report)
    {
        var originals = report.GetFiles("original");
        return from entry in report.GetFiles("current")
               let original = originals.GetValueOrDefault(entry.Key, entry.Value)
               select (entry.Key, entry.Value, original);
    }

    internal static string FormatResult(HostReport report)
    {
        var renames = report.GetLines("rename").ToList();
        var files = report.GetFiles("after")
            .Where(entry => entry.Value.Exists || !renames.Exists(line => line[0] == entry.Key))
            .Select(entry => $"{(entry.Value.Exists ? "restored" : "removed")} {entry.Key}");
        if (report.Has("reverted"))
            files = ["the files are as they were before this rollback, because a running service did not start with the restored ones"];
        else if (!report.Has("token"))
            files = renames.Select(line => $"renamed {line[0]} back to {line[1]}").Concat(files);
        return string.Concat(files.Concat(report.GetLines("note").Select(line => line[0])).Select(line => line + "\n"));
    }

    private static string FormatRepeat(string service, string verb, bool isRunning) => isRunning
        ? $"This repeats the ticket's later {verb} of {service}, so that it uses the restored files.\n"
        : $"The ticket's later {verb} of {service} is not repeated, because it is not running.\n";

    /// <summary>Also hides the same content under another name, because a step may have moved or copied a credential file.</summary>
    private static IEnumerable<(string Path, HostFile Before, HostFile After)> HideCredentials(
        List<(string Path, HostFile Before, HostFile After)> files, StepCredentialFiles credentials)
    {
        var digests = files.Where(file => credentials.Contains(file.Path)).SelectMany(file => new[] { file.Before, file.After })
            .Where(file => file.Content is [_, ..]).Select(file => file.Digest).ToHashSet(StringComparer.Ordinal);
        return files.Select(file => (file.Path, Hide(file.Path, file.Before), Hide(file.Path, file.After)));

        HostFile Hide(string path, HostFile file) =>
            digests.Contains(file.Digest) ? file with { Privacy = ContentPrivacy.Private } : credentials.Hide(path, file);
    }

    private static bool IsLeftRunning(string[] line) => line is [_, "active", "start"];

    private static string FormatService(string[] line) => line switch
    {
        _ when IsLeftRunning(line) => $"leave service {line[0]} running, without a restart",
        [var name, _, "try"] => $"try to start service {name}, which has failed",
        [var name, "inactive", not "stop"] => $"start service {name}",
        _ => $"{line[2]} service {line[0]}",
    };

    private static IEnumerable<string> ListActions(HostReport report) =>
        report.GetLines("rename").Select(line => $"rename {line[0]} back to {line[1]}")
            .Concat(report.GetLines("tree").Select(line => line[0]))
            .Concat(report.GetLines("remove").Select(line => $"delete the link {line[0]}"))
            .Concat(report.GetLines("create").Select(line => $"create the link {line[0]}"))
            .Concat(report.GetLines("container").Select(line => line[0]))
            .Concat(report.GetLines("left").Select(line => $"leave container {line[0]} as it is"))
            .Concat(report.GetLines("service").Select(FormatService))
            .Concat(report.GetLines("reload").Select(line => $"run {line[0]}"));

    private static string FormatChanges(HostReport report, StepExecution step, ImmutableArray<string> privatePaths)
    {
        var files = HideCredentials([.. ListFiles(report)], new(step.Planned!))
            .Select(file => file with { Before = file.Before with { HasPrivateDiff = privatePaths.Contains(file.Path) } });
        var warnings = report.GetLines("warning").Select(line => $"Warning: {line[0]}.\n").Distinct(StringComparer.Ordinal);
        return string.Concat(warnings) + FileChangeFormatter.Format(files, ListActions(report), step.Redactor.MaskText);
    }
}
