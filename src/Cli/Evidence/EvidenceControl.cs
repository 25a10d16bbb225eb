using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence control</c>, which evaluates audit controls offline against an evidence archive.</summary>
internal static class EvidenceControl
{
    private const int NotProven = 4;

    internal static Command Create(CliContext context)
    {
        var command = new Command(
            "control",
            "Check an audit control against an evidence archive, offline\nExit codes: 0 passed, 1 exceptions or unreadable evidence, 2 usage error, "
                + "3 untrusted signing key, 4 damaged or incomplete archive.");
        foreach (var make in Control.All) command.Add(Create(context, make));
        command.Add(HostLoginsControl.OfArchive(context));
        command.Add(VaultReadsControl.Create(context));
        return command;
    }

    private static Command Create(CliContext context, Func<string?, Control> make)
    {
        var shown = make(null);
        var file = new Argument<string>("ARCHIVE") { Description = "Archive from cavra evidence archive, or the evidence bundle of one run" };
        var environment = shown.IsOfRuns ? EvidenceArchive.Environment() : null;
        var (proof, output) = (Proof(), ApiCommand.CreateOutput());
        var trust = new EvidenceTrust(context);
        var command = new Command(shown.Name, shown.Question) { file, proof, output };
        if (environment is not null) command.Add(environment);
        foreach (var option in trust.Options) command.Add(option);
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(parsed =>
        {
            var control = make(environment is null ? null : parsed.GetValue(environment));
            var printer = new Printer(context, parsed.GetValue(output) == "json");
            return Answer(printer, control, trust.Check(parsed, parsed.GetValue(file)!, new(control.Take)), parsed.GetValue(proof));
        });
        return command;
    }

    internal static Option<bool> Proof() => new("--proof") { Description = "Also list the checks that passed, with their evidence" };

    /// <summary>Prints a control's results for a verified evidence file and returns the exit code.</summary>
    internal static int Answer(Printer printer, Control control, CheckResult checkedFile, bool withProof)
    {
        // Results from a tampered or untrusted file are ignored.
        var counts = checkedFile.Verdict is Verdict.Intact or Verdict.Unlisted;
        if (counts && control.Environment is { } asked && checkedFile.Archive?.Environment is { } only && asked != only)
            throw new CliFailureException($"the archive contains only {only} runs.", ExitCodes.Usage);
        if (counts) control.End(checkedFile);
        if (printer.Json) printer.Document(Document(control, checkedFile, counts));
        else Print(printer, control, checkedFile, counts, withProof);
        return checkedFile.Verdict switch
        {
            Verdict.Intact => control.Holds ? ExitCodes.Ok : ExitCodes.Failed,
            Verdict.NotTrusted => EvidenceTrust.KeyNotTrusted,
            _ => NotProven,
        };
    }

    private static void Print(Printer printer, Control control, CheckResult checkedFile, bool counts, bool withProof)
    {
        foreach (var line in EvidenceVerify.Lines(checkedFile)) printer.Line(line);
        printer.Line("the file is " + EvidenceVerify.Words(checkedFile));
        if (!counts) return;
        var wrong = control.Answers.Where(a => a.Result != ControlResult.Held).ToList();
        Table(printer, wrong);
        if (withProof) Table(printer, control.Answers.Except(wrong));
        foreach (var limit in control.Limits) printer.Line("Not covered: " + limit);
        foreach (var problem in control.Unread) printer.Line("Not read: " + problem);
        var unread = control.Unread.Count > 0 ? $", not read: {control.Unread.Count}" : "";
        var totals = $"{control.Things}: {control.Answers.Count}, exceptions: {wrong.Count}{unread}";
        var runs = $"runs checked: {control.Runs}{(control.Environment is { } environment ? $" in {environment}" : "")}";
        printer.Line($"{control.Question} {(control.Holds ? "YES" : "NO")} ({totals}; {runs})");
        if (!withProof && control.Answers.Count > wrong.Count)
            printer.Remark("To see the evidence for the checks that passed, add --proof or -o json.");
    }

    private static void Table(Printer printer, IEnumerable<ControlAnswer> answers)
    {
        foreach (var answer in answers)
        {
            string[] what =
            [
                answer.Result switch { ControlResult.Held => "yes", ControlResult.Exception => "NO ", _ => "?  " },
                $"{answer.At.UtcDateTime:yyyy-MM-dd HH:mm} UTC", answer.Place, answer.SessionId is { } run ? $"run {run} ({answer.RunbookId})" : "",
                answer.TicketId, answer.RequestedBy + ":", answer.Why,
            ];
            printer.Line(string.Join("  ", what.Where(w => w.Length > 0)));
            foreach (var proof in answer.Proofs) printer.Line($"       {Source(proof)} {proof.Hash}  {proof.What}");
        }
    }

    private static string Source(Proof proof) => proof.EventId is { } id ? $"event {id} {proof.Source}" : proof.Source;

    private static JsonElement Document(Control control, CheckResult checkedFile, bool counts) => new JsonObject
    {
        ["control"] = control.Name,
        ["question"] = control.Question,
        ["environment"] = control.Environment,
        ["answer"] = !counts ? null : control.Holds ? "yes" : "no",
        ["evidence"] = new JsonObject
        {
            ["verdict"] = checkedFile.Verdict.WireName(),
            ["key_id"] = checkedFile.KeyId,
            ["since"] = Time(checkedFile.Archive?.Since),
            ["until"] = Time(checkedFile.Archive?.Until),
            ["findings"] = new JsonArray([.. checkedFile.Findings.Select(f => JsonValue.Create($"{f.Where}: {f.What}"))]),
        },
        ["runs"] = control.Runs,
        ["not_seen"] = new JsonArray([.. control.Limits.Select(l => JsonValue.Create(l))]),
        ["not_read"] = new JsonArray([.. control.Unread.Select(u => JsonValue.Create(u))]),
        ["items"] = new JsonArray([.. (counts ? control.Answers : []).Select(Item)]),
    }.Element();

    private static JsonObject Item(ControlAnswer answer) => new()
    {
        ["answer"] = answer.Result switch { ControlResult.Held => "yes", ControlResult.Exception => "no", _ => "unknown" },
        ["why"] = answer.Why,
        ["session_id"] = answer.SessionId,
        ["place"] = answer.Place.Length > 0 ? answer.Place : null,
        ["ticket_id"] = answer.TicketId,
        ["runbook_id"] = answer.RunbookId,
        ["requested_by"] = answer.RequestedBy,
        ["at"] = Time(answer.At),
        ["proof"] = new JsonArray([.. answer.Proofs.Select(p => new JsonObject
        {
            ["source"] = p.Source,
            ["event_id"] = p.EventId,
            ["hash"] = p.Hash,
            ["what"] = p.What,
        })]),
    };

    private static string? Time(DateTimeOffset? time) => time is { } known ? WireTime.Text(known) : null;
}
