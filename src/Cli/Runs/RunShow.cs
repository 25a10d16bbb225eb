using System.CommandLine;
using Cavra.Actors.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run show</c>, which prints a run's steps, approvals and recent output.</summary>
internal static class RunShow
{
    private const int MostOutputs = 50;

    // If a step has more hosts than this, the hosts without problems are counted instead of listed.
    private const int MostHosts = 20;

    internal static Command Create(CliContext context)
    {
        var id = RunCommands.Id();
        var at = new Option<long?>("--at") { Description = "Show the state of the run as of this event ID", HelpName = "EVENT" };
        var exitStatus = RunWatch.ExitStatus();
        var command = new Command("show", "Show a run's steps, approvals and recent output") { id, at, exitStatus };
        return command.Acting(context, "viewer", async call =>
        {
            var session = await call.Api.GetAsync(RunCommands.Path(call.Value(id), call.Value(at) is { } seq ? $"?at={seq}" : ""), call.Stop);
            if (call.Printer.Json) call.Printer.Document(session);
            else Print(call.Printer, session);
            return call.Value(exitStatus) ? ExitCodes.Mirror(session.Text("state")) : ExitCodes.Ok;
        });
    }

    internal static void Print(Printer printer, JsonElement session)
    {
        printer.Facts(
            ("run", session.Text("session_id")),
            ("ticket", session.Text("ticket_id")),
            ("runbook", $"{session.Text("runbook_id")} version {session.Text("runbook_version")}"),
            ("state", State(session, StateNames.FormatRun) + By(session)),
            ("waiting for", AwaitsPeople(session) ? "a person (meanwhile, other runs can use this run's worker slot)" : ""),
            ("profile", $"{session.Text("environment_profile")}, approvals {session.Text("validation_mode")}"),
            ("worker", session.Text("worker_id")),
            ("by", session.Text("requested_by")),
            ("groups", session.Text("facts.groups")),
            ("size", Size(session.At("facts"))),
            ("labels", Labels(session.At("facts"))),
            ("break-glass", VoteRight.NobodyAsked(session.Text("break_glass")) is null ? session.Text("break_glass") : ""),
            ("approval", VoteRight.NobodyAsked(session.Text("break_glass")) ?? ""),
            ("created", session.Time("created_at")),
            ("ended", session.Time("completed_at")),
            ("detail", session.Text("detail")),
            ("stopping", Stopping(session)));
        StepSheet.Table(
            printer,
            session,
            new Column("STATE", step => State(step, StateNames.FormatStep)),
            new Column("EXIT", "exit_code"),
            new Column("MS", "execution_ms"),
            new Column("BLAST RADIUS", "blast_radius"));
        foreach (var step in session.Items("steps").Where(s => s.Text("detail").Length > 0 || s.Items("fields").Any()))
        {
            printer.Line($"step {step.Text("step_number")} {StateNames.FormatStep(step.Text("state"))}"
                + (step.Text("detail") is { Length: > 0 } detail ? ": " + detail : ""));
            StepSheet.Fields(printer, step);
        }

        foreach (var step in session.Items("steps").Where(s => s.Text("rollback.state") == "failed"))
            printer.Line($"step {step.Text("step_number")} was not rolled back: its rollback {Failure(step.At("rollback"))}");
        foreach (var line in LeaseList.DescribeGaps(session)) printer.Line(line);
        var isLong = session.Items("steps").Skip(StepSheet.MostShown).Any();
        foreach (var step in session.Items("steps").Where(s => isLong ? s.Items("hosts").Any(HostResult.HasFailed) : SaysMoreByHost(s)))
            Hosts(printer, step);
        foreach (var approval in session.Items("approvals")) Approval(printer, session, approval);
        if (!RunAnswer.Print(printer, session))
            foreach (var line in WaysOn.Of(session)) printer.Line(line);
        if (session.At("outputs") is { ValueKind: JsonValueKind.Object } outputs)
        {
            var onHosts = session.Items("steps").Where(s => s.Items("hosts").Skip(1).Any()).Select(s => s.Text("step_number")).ToHashSet();
            var all = outputs.EnumerateObject().ToList();
            if (all.Count > MostOutputs)
                printer.Line($"--- showing output for the last {MostOutputs} of {all.Count} steps; for other steps: {ThisCommand.Name} run output "
                    + $"{session.Text("session_id")} --step N");
            foreach (var step in all.TakeLast(MostOutputs))
            {
                Output(printer, step.Name, step.Value, onHosts.Contains(step.Name)
                    ? $", all hosts interleaved; for one host: {ThisCommand.Name} run output {session.Text("session_id")} --step {step.Name} --host "
                        + "NAME"
                    : "");
            }
        }
    }

    private static string Size(JsonElement facts) => facts.Text("host_count") is not { Length: > 0 } count
        ? ""
        : $"{count} hosts, blast radius {facts.Text("blast_radius")}";

    private static string Labels(JsonElement facts)
    {
        const int Most = 5;
        var kinds = facts.Items("hosts").Select(alike => $"{string.Join(' ', alike.At("labels").EnumerateObject()
            .Select(l => $"{l.Name}={ShellQuoting.Quote(l.Value.GetString()!)}"))} on {alike.Items("names").Count()}").ToList();
        return string.Join("; ", kinds.Take(Most)) + (kinds.Count > Most ? $"; and {kinds.Count - Most} more (use -o json to see all)" : "");
    }

    /// <summary>Returns a " by USER" suffix that names the user who paused or canceled the session, or an empty string.</summary>
    private static string By(JsonElement session) =>
        session.Text("state") is "paused" or "cancelled" && session.Text("stopped_by") is { Length: > 0 } by ? " by " + by : "";

    private static string Stopping(JsonElement session) => session.Text("stopping.effect") is { Length: > 0 } effect
        ? effect + (session.Text("stopped_by") is { Length: > 0 } by ? $"; requested by {by}" : "") + $": {session.Text("stopping.reason")}"
        : "";

    /// <summary>Returns whether the session is paused or waiting for approval, and so cannot continue without a person.</summary>
    internal static bool AwaitsPeople(JsonElement session) => session.Text("state") is "waiting_for_approval" or "paused";

    /// <summary>Formats the state of a session or step, followed by the reason if there is one.</summary>
    private static string State(JsonElement of, Func<string, string> format) =>
        format(of.Text("state")) + (of.Text("reason") is { Length: > 0 } reason ? $" ({reason})" : "");

    private static string Failure(JsonElement rollback) => rollback.Text("outcome") == "unknown"
        ? "was interrupted and may have run only partially"
        : rollback.Text("exit_code") is { Length: > 0 } code ? $"failed with exit code {code}" : "failed";

    /// <summary>
    /// Returns whether to print per-host results. For a single host, the step's row is enough unless the host reported a problem.
    /// </summary>
    private static bool SaysMoreByHost(JsonElement step) =>
        step.Items("hosts").Take(2).Count() > 1 || step.Items("hosts").Any(h => h.Text("detail").Length > 0);

    private static void Hosts(Printer printer, JsonElement step)
    {
        var isLong = step.Items("hosts").Skip(MostHosts).Any();
        var hosts = step.Items("hosts").ToLookup(h => !isLong || HostResult.HasFailed(h) || h.Text("state") == "running" || h.Text("detail").Length > 0);
        var rest = hosts[false].CountBy(h => h.Text("state")).Select(s => $"{s.Value} {StateNames.FormatStep(s.Key)}").ToList();
        printer.Line($"--- step {step.Text("step_number")} by host{(rest.Count == 0 ? "" : $": {string.Join(", ", rest)}; use -o json to list them")}");
        if (!hosts[true].Any()) return;
        printer.Table(
            hosts[true],
            "no hosts",
            new Column("HOST", "host"),
            new Column("STATE", h => HostResult.FormatState(h) + (h.Text("reason") is { Length: > 0 } reason ? $" ({reason})" : "")),
            new Column("EXIT", "exit_code"),
            new Column("MS", "execution_ms"),
            new Column("DETAIL", "detail"));
    }

    private static void Approval(Printer printer, JsonElement session, JsonElement approval)
    {
        var steps = approval.Steps();
        var votes = string.Join("; ", approval.Items("votes").Select(v => Vote(approval.Text("quorum"), v)));
        printer.Line(
            $"approval {approval.Text("approval_id")} of step {steps}: {approval.Text("state")}, "
                + $"requires {approval.Text("quorum")}{(votes.Length > 0 ? "; " + votes : "")}"
        );
        if (approval.Text("state") is "pending" or "notified")
            printer.Line(
                $"  approve it with: {ThisCommand.Name} approve {session.Text("session_id")} --step {steps.Split(',', ' ')[0]}   (expires "
                    + $"{approval.Time("expires_at")})"
            );
    }

    private static string Vote(string quorum, JsonElement vote)
    {
        var right = VoteRight.Of(quorum, vote.Text("break_glass"), vote.Items("held").Select(JsonRead.Shown));
        var notes = vote.Text("notes");
        return $"{vote.Text("by")} {(vote.IsTrue("approved") ? "approved" : "rejected")}{right}{(notes.Length > 0 ? ": " + notes : "")}";
    }

    private static void Output(Printer printer, string step, JsonElement output, string whose)
    {
        foreach (var (name, field) in new[] { ("stdout", "stdout_tail"), ("stderr", "stderr_tail") })
        {
            var text = output.Text(field).TrimEnd('\n');
            if (text.Length == 0) continue;
            printer.Line($"--- step {step} {name}, last lines{(output.IsTrue("truncated") ? " (truncated at the size limit)" : "")}{whose}");
            foreach (var line in text.Split('\n')) printer.Line(line.TrimEnd('\r'));
        }
    }
}
