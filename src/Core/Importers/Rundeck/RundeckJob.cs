using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts a Rundeck job to a runbook draft.</summary>
internal static partial class RundeckJob
{
    private static readonly TimeSpan Longest = TimeSpan.FromHours(24);

    // Fields that are imported or that only Rundeck's UI and storage use.
    private static readonly HashSet<string> Bookkeeping = new(StringComparer.Ordinal)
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
    internal static bool IsOne(RawNode? root) =>
        root is RawList { Items: [RawMap first, ..] } && first["sequence"] is not null && first["name"] is not null;

    internal static RunbookDraft Read(RawList jobs, string file)
    {
        if (jobs.Items is not [RawMap job, ..])
            throw new ImportException(ImportException.UnknownFormat, jobs.Line, "the file contains no jobs");
        var name = job.Text("name") ?? Path.GetFileNameWithoutExtension(file);
        var group = job.Text("group") is { } path ? path.Trim('/') + "/" : "";
        var draft = new RunbookDraft($"Imported from the Rundeck job {group}{name} in {Path.GetFileName(file)}.", Path.GetFileName(file), name)
        {
            Description = job.Text("description"),
        };
        foreach (var other in jobs.Items.Skip(1).OfType<RawMap>())
            draft.Miss(other.Line, $"the job {other.Text("name")}", "each runbook holds one job, so move this job to its own file");
        var options = RundeckOptions.Read(job["options"], draft);
        var (hosts, rollout) = RundeckNodes.Read(job, options, draft);
        RundeckSteps.Read(job["sequence"], options, draft, step =>
        {
            (step.Hosts, step.Rollout) = (hosts, rollout);
        });
        options.SettleSeveral(draft);
        if (job.Text("timeout") is { } timeout) Timeout(timeout, job["timeout"]!.Line, draft);
        foreach (var part in job.Fields.Where(f => !Bookkeeping.Contains(f.Name) && !IsEmpty(f.Value))) Rest(part, draft);
        Switches(job, hosts, draft);
        if (job["executionEnabled"] is RawScalar { IsYes: false } disabled)
            draft.Open(disabled.Line, "executionEnabled: false", "the job was disabled in Rundeck; save the runbook only when it is ready to run");
        return draft;
    }

    /// <summary>Reports Boolean job settings that differ from Cavra's behavior. Each one needs a report for only one of its values.</summary>
    private static void Switches(RawMap job, string? hosts, RunbookDraft draft)
    {
        // Runs lock their hosts against concurrent runs, but a job with no hosts has nothing to lock.
        if (job.IsYes("multipleExecutions"))
            draft.Miss(
                job["multipleExecutions"]!.Line,
                "multipleExecutions: true",
                "a run locks its hosts; set 'lock: false' on steps that can run concurrently"
            );
        else if (hosts is null && job["multipleExecutions"] is { } once)
            draft.Miss(
                once.Line,
                "multipleExecutions: false",
                "to prevent concurrent runs, set 'targets' to a shared resource, such as targets: [backup]"
            );
        if (job.IsYes("nodeFilterEditable"))
            draft.Miss(
                job["nodeFilterEditable"]!.Line,
                "nodeFilterEditable: true",
                "to let the operator select hosts, set hosts: \"{{inputs.hosts}}\" and declare an input of type 'hosts'"
            );
        if (job["nodesSelectedByDefault"] is RawScalar { IsYes: false } none)
            draft.Open(
                none.Line,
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

    private static void Rest(RawField part, RunbookDraft draft)
    {
        if (part.Name is "orchestrator" or "runnerSelector" or "runner")
            draft.Open(part.Line, part.Name, "set 'hosts' and 'rollout' to control which hosts are used and in what order");
        else
            draft.Miss(part.Line, part.Name, Instead(part.Name));
    }

    private static string Instead(string field) => field switch
    {
        "schedule" or "schedules" => "schedule the runbook with 'cavra schedule add', or call 'cavra run start' from your scheduler",
        "notification" => "notifications are configured on the server, not in runbooks",
        "retry" => "set retry: {max_attempts: N} on the steps that are safe to retry",
        _ => "runbooks have no equivalent setting; omit it, or reproduce its effect in a step",
    };

    /// <summary>Applies the job's timeout to every step. Rundeck's timeout covers the whole job, so no single step may exceed it.</summary>
    private static void Timeout(string text, int line, RunbookDraft draft)
    {
        var total = TimeSpan.Zero;
        foreach (Match part in Amount().Matches(text))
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

        if (text.Contains('$', StringComparison.Ordinal) || total <= TimeSpan.Zero || total > Longest)
        {
            draft.Miss(line, $"timeout: {text}", "set a timeout from 1s to 24h on each step");
            return;
        }

        foreach (var step in draft.Steps) step.Timeout = DurationText.Format(total);
        if (draft.Steps.Find(s => s.Use is not null) is { Use: { } used })
            draft.Miss(line, $"timeout: {text} for {used}", "set 'timeout' on the steps of that runbook");
    }

    [GeneratedRegex(@"(?<amount>\d+)\s*(?<unit>[smhd])?", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Amount();
}
