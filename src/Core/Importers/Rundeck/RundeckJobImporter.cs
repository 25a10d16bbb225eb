using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts a Rundeck job to a runbook draft.</summary>
internal static class RundeckJobImporter
{
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(24);

    // Fields that are imported or that only Rundeck's UI and storage use.
    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
    {
        "name",
        "description",
        "group",
        "uuid",
        "id",
        "project",
        "loglevel",
        "defaultTab",
        "nodeFilterEditable",
        "nodesSelectedByDefault",
        "multipleExecutions",
        "executionEnabled",
        "scheduleEnabled",
        "options",
        "sequence",
        "nodefilters",
        "timeout",
        "href",
        "permalink",
        "averageDuration",
    };

    /// <summary>Returns whether a YAML document is a list of Rundeck jobs.</summary>
    internal static bool IsJobList(RawNode? root) =>
        root is RawList { Items: [RawMap first, ..] } && first["sequence"] is not null && first["name"] is not null;

    internal static RunbookDraft ImportJob(RawList jobs, string file)
    {
        if (jobs.Items is not [RawMap job, ..])
            throw new ImportException(ImportException.UnknownFormat, jobs.Line, "the file contains no jobs");
        var name = job.GetText("name") ?? Path.GetFileNameWithoutExtension(file);
        var group = job.GetText("group") is { } path ? path.Trim('/') + "/" : "";
        var draft = new RunbookDraft($"Imported from the Rundeck job {group}{name} in {Path.GetFileName(file)}.", Path.GetFileName(file), name)
        {
            Description = job.GetText("description"),
        };
        foreach (var other in jobs.Items.Skip(1).OfType<RawMap>())
            draft.ReportMissing(other.Line, $"the job {other.GetText("name")}", "each runbook holds one job, so move this job to its own file");
        var options = RundeckOptionImporter.ImportOptions(job["options"], draft);
        var (hosts, rollout) = RundeckNodeFilterImporter.ReadHostsAndRollout(job, options, draft);
        RundeckStepImporter.ImportSteps(job["sequence"], options, draft, step =>
        {
            (step.Hosts, step.Rollout) = (hosts, rollout);
        });
        options.ConvertMultivaluedOptions(draft);
        if (job.GetText("timeout") is { } timeout) ApplyJobTimeout(timeout, job["timeout"]!.Line, draft);
        foreach (var field in job.Fields.Where(f => !KnownFields.Contains(f.Name) && !IsEmpty(f.Value))) ReportUnsupportedField(field, draft);
        ReportBooleanSettings(job, hosts, draft);
        if (job["executionEnabled"] is RawScalar { IsTruthy: false } disabled)
            draft.AddOpenPoint(
                disabled.Line, "executionEnabled: false", "the job was disabled in Rundeck; save the runbook only when it is ready to run");
        return draft;
    }

    /// <summary>Reports Boolean job settings that differ from Cavra's behavior. Each one needs a report for only one of its values.</summary>
    private static void ReportBooleanSettings(RawMap job, string? hosts, RunbookDraft draft)
    {
        // Runs lock their hosts against concurrent runs, but a job with no hosts has nothing to lock.
        if (job.IsFieldTruthy("multipleExecutions"))
            draft.ReportMissing(
                job["multipleExecutions"]!.Line,
                "multipleExecutions: true",
                "a run locks its hosts; set 'lock: false' on steps that can run concurrently"
            );
        else if (hosts is null && job["multipleExecutions"] is { } setting)
            draft.ReportMissing(
                setting.Line,
                "multipleExecutions: false",
                "to prevent concurrent runs, set 'targets' to the name of a resource to lock, such as targets: [backup]"
            );
        if (job.IsFieldTruthy("nodeFilterEditable"))
            draft.ReportMissing(
                job["nodeFilterEditable"]!.Line,
                "nodeFilterEditable: true",
                "to let the operator select hosts, set hosts: \"{{inputs.hosts}}\" and declare an input of type 'hosts'"
            );
        if (job["nodesSelectedByDefault"] is RawScalar { IsTruthy: false } selectedByDefault)
            draft.AddOpenPoint(
                selectedByDefault.Line,
                "nodesSelectedByDefault: false",
                "to let the operator select hosts, set hosts: \"{{inputs.hosts}}\" and declare an input of type 'hosts'"
            );
    }

    /// <summary>Returns whether a value is blank or empty, as many fields in an export are.</summary>
    internal static bool IsEmpty(RawNode value) => value switch
    {
        RawScalar text => string.IsNullOrWhiteSpace(text.Text),
        RawList list => list.Items.Count == 0,
        RawMap map => map.Fields.All(f => IsEmpty(f.Value)),
        _ => false,
    };

    private static void ReportUnsupportedField(RawField field, RunbookDraft draft)
    {
        if (field.Name is "orchestrator" or "runnerSelector" or "runner")
            draft.AddOpenPoint(field.Line, field.Name, "set 'hosts' and 'rollout' to control which hosts are used and in what order");
        else
            draft.ReportMissing(field.Line, field.Name, GetWorkaround(field.Name));
    }

    private static string GetWorkaround(string field) => field switch
    {
        "schedule" or "schedules" => "schedule the runbook with 'cavra schedule add', or call 'cavra run start' from your scheduler",
        "notification" => "notifications are configured on the server, not in runbooks",
        "retry" => "set retry: {max_attempts: N} on the steps that are safe to retry",
        _ => "runbooks have no equivalent setting; omit it, or reproduce its effect in a step",
    };

    /// <summary>Applies the job's timeout to every step. Rundeck's timeout covers the whole job, so no single step may exceed it.</summary>
    private static void ApplyJobTimeout(string text, int line, RunbookDraft draft)
    {
        var total = TimeSpan.Zero;
        foreach (Match part in DurationPartRegex.Matches(text))
        {
            if (!int.TryParse(part.Groups["amount"].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out var amount))
                continue;
            total +=
                amount
                * (
                    part.Groups["unit"].Value switch
                    {
                        "d" => TimeSpan.FromDays(1),
                        "h" => TimeSpan.FromHours(1),
                        "m" => TimeSpan.FromMinutes(1),
                        _ => TimeSpan.FromSeconds(1),
                    }
                );
        }

        if (text.Contains('$', StringComparison.Ordinal) || total <= TimeSpan.Zero || total > MaxTimeout)
        {
            draft.ReportMissing(line, $"timeout: {text}", "set a timeout from 1s to 24h on each step");
            return;
        }

        foreach (var step in draft.Steps) step.Timeout = DurationFormat.Format(total);
        if (draft.Steps.Find(s => s.UsedRunbookId is not null) is { UsedRunbookId: { } usedRunbookId })
            draft.ReportMissing(line, $"timeout: {text} for {usedRunbookId}", "set 'timeout' on the steps of that runbook");
    }

    private static BoundedRegex DurationPartRegex => field ??= new(
        @"(?<amount>\d+)\s*(?<unit>[smhd])?", RegexOptions.ExplicitCapture, limitMs: 30_000);
}
