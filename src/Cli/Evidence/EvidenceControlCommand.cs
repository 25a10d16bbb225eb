using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence control</c>, which evaluates audit controls offline against an evidence archive.</summary>
internal static class EvidenceControlCommand
{
    private const int InvalidArchiveExitCode = 4;

    internal static Command Create(CliContext context)
    {
        var command = new Command(
            "control",
            "Check an evidence archive for compliance with an audit control\n"
                + "Each subcommand checks one control, such as two-person approval, without connecting to a server.\n"
                + "Exit codes: 0 (passed), 1 (violations were found, or the evidence is unreadable), 2 (usage error), 3 (signed with an untrusted "
                + "key), 4 (damaged or incomplete archive).");
        foreach (var createControl in AuditControl.Factories) command.Add(CreateControlSubcommand(context, createControl));
        command.Add(HostLoginAuditCommands.CreateOfflineCommand(context));
        command.Add(VaultReadsControlCommand.Create(context));
        return command;
    }

    private static Command CreateControlSubcommand(CliContext context, Func<string?, AuditControl> createControl)
    {
        var prototype = createControl(null);
        var file = new Argument<string>("ARCHIVE")
        {
            Description = "Evidence file to check. Create it with `cavra evidence archive` (multiple runs) or `cavra evidence get` (one run).",
        };
        var environment = prototype.SupportsEnvironmentFilter ? EvidenceArchiveCommand.CreateEnvironmentOption() : null;
        var (proof, output) = (CreateProofOption(), new OutputOptions());
        var trust = new OfflineEvidenceVerifier(context);
        var command = new Command(prototype.Name, prototype.Description) { file, proof };
        output.AddToCommand(command);
        if (environment is not null) command.Add(environment);
        foreach (var option in trust.Options) command.Add(option);
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed =>
        {
            var control = createControl(environment is null ? null : parsed.GetValue(environment));
            var printer = output.CreatePrinter(context, parsed);
            return ReportControlResult(
                printer, control, trust.VerifyFile(parsed, parsed.GetValue(file)!, new(control.ProcessSession)), parsed.GetValue(proof));
        });
        return command;
    }

    internal static Option<bool> CreateProofOption() => new("--proof")
    {
        Description = "Also list the entries that passed the check, with the evidence for each",
    };

    /// <summary>Prints a control's results for a verified evidence file and returns the exit code.</summary>
    internal static int ReportControlResult(CliOutputPrinter printer, AuditControl control, EvidenceVerificationResult verification, bool withProof)
    {
        // Results from a tampered or untrusted file are ignored.
        var isTrusted = verification.Verdict is EvidenceVerdict.Intact or EvidenceVerdict.Unlisted;
        if (isTrusted && control.Environment is { } requested && verification.Archive?.Environment is { } archived && requested != archived)
            throw new CliFailureException($"the archive contains only {archived} runs, so it cannot be used to check {requested} runs.", ExitCodes.Usage);
        if (isTrusted) control.CompleteEvaluation(verification);
        if (printer.IsJson) printer.PrintJson(OfflineControlReport.Create(control, verification, isTrusted).ToApiValue());
        else PrintReport(printer, control, verification, isTrusted, withProof);
        return verification.Verdict switch
        {
            EvidenceVerdict.Intact => control.IsSatisfied ? ExitCodes.Ok : ExitCodes.Failed,
            EvidenceVerdict.NotTrusted => OfflineEvidenceVerifier.UntrustedKeyExitCode,
            _ => InvalidArchiveExitCode,
        };
    }

    private static void PrintReport(
        CliOutputPrinter printer, AuditControl control, EvidenceVerificationResult verification, bool isTrusted, bool withProof)
    {
        foreach (var line in EvidenceVerifyCommand.FormatResultLines(verification)) printer.PrintLine(line);
        printer.PrintLine("the file is " + EvidenceVerifyCommand.FormatVerdict(verification));
        if (!isTrusted) return;
        var exceptions = control.Findings.Where(a => a.Result != ControlResult.Held).ToList();
        PrintFindings(printer, exceptions);
        if (withProof) PrintFindings(printer, control.Findings.Except(exceptions));
        foreach (var limit in control.Limitations) printer.PrintLine("Not covered: " + limit);
        foreach (var problem in control.UnreadEvidence) printer.PrintLine("Not read: " + problem);
        var unread = control.UnreadEvidence.Count > 0 ? $", not read: {control.UnreadEvidence.Count}" : "";
        var totals = $"{control.SubjectDescription}: {control.Findings.Count}, exceptions: {exceptions.Count}{unread}";
        var runs = $"runs checked: {control.SessionCount}{(control.Environment is { } environment ? $" in {environment}" : "")}";
        printer.PrintLine($"{control.Question} {(control.IsSatisfied ? "YES" : "NO")} ({totals}; {runs})");
        if (!withProof && control.Findings.Count > exceptions.Count)
            printer.PrintStatus("To see the evidence for the checks that passed, add --proof or -o json.");
    }

    private static void PrintFindings(CliOutputPrinter printer, IEnumerable<ControlFinding> findings)
    {
        foreach (var finding in findings)
        {
            string[] fields =
            [
                finding.Result switch { ControlResult.Held => "yes", ControlResult.Exception => "NO ", _ => "?  " },
                $"{finding.OccurredAt.UtcDateTime:yyyy-MM-dd HH:mm} UTC", finding.Location,
                finding.SessionId is { } sessionId ? $"run {sessionId} ({finding.RunbookId})" : "",
                finding.TicketId, finding.RequestedBy + ":", finding.Reason,
            ];
            printer.PrintLine(string.Join("  ", fields.Where(w => w.Length > 0)));
            foreach (var proof in finding.Proofs) printer.PrintLine($"       {FormatProofSource(proof)} {proof.Hash}  {proof.Summary}");
        }
    }

    private static string FormatProofSource(FindingProof proof) => proof.EventId is { } id ? $"event {id} {proof.Source}" : proof.Source;
}
