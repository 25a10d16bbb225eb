using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>
/// Commands that find host logins not made by a run. <c>cavra evidence control host-logins</c> reads an existing archive, and
/// <c>cavra host audit</c> downloads one first.
/// </summary>
internal static class HostLoginAuditCommands
{
    private const string LogArgumentDescription =
        "System log files (plain text or .gz), or directories of log files. These files are checked in addition to any logs that Cavra "
            + "collected from your hosts with the rb-host-logins runbook.";

    /// <summary>Creates <c>cavra evidence control host-logins</c>, which checks an archive offline.</summary>
    internal static Command CreateOfflineCommand(CliContext context)
    {
        var file = new Argument<string>("ARCHIVE") { Description = "Evidence file to check, created by `cavra evidence archive`" };
        var trust = new OfflineEvidenceVerifier(context);
        var (logs, zone, proof) = (CreateLogFilesArgument(), CreateTimeZoneOption(), EvidenceControlCommand.CreateProofOption());
        var output = new OutputOptions();
        var command = new Command("host-logins", "Check that every login to your hosts came from a Cavra run") { file, logs, zone, proof };
        output.AddToCommand(command);
        foreach (var option in trust.Options) command.Add(option);
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed =>
        {
            var control = CreateControlFromLogs(context, parsed.GetValue(zone), parsed.GetValue(logs) ?? []);
            var path = parsed.GetValue(file)!;
            return EvaluateAndReport(output.CreatePrinter(context, parsed), control, parsed.GetValue(proof),
                r => trust.VerifyFile(parsed, path, r));
        });
        return command;
    }

    /// <summary>Creates <c>cavra host audit</c>, which downloads an archive from the server and then checks it.</summary>
    internal static Command CreateHostAuditCommand(CliContext context)
    {
        var (logs, zone, proof) = (CreateLogFilesArgument(), CreateTimeZoneOption(), EvidenceControlCommand.CreateProofOption());
        var since = TimeArgumentParser.CreateOption(context, "--since", "Include logins at or after this time");
        since.DefaultValueFactory = _ => context.Time.GetUtcNow() - TimeSpan.FromDays(2);
        var until = TimeArgumentParser.CreateOption(context, "--until", "Include logins before this time (default: now)");
        var command = new Command(
            "audit",
            "List logins to your hosts that were not made by a Cavra run\n"
                + "Exit codes: 0 (none found), 1 (at least one was found, or a log is unreadable), 2 "
                + "(usage error).") { logs, since, until, zone, proof };
        if (!ManagedCliLauncher.IsManagedProcess) return command.WithApiOptions(context).DelegateToManagedCli();
        return command.WithApiHandler(context, "auditor", async call =>
        {
            var control = CreateControlFromLogs(context, call.GetValue(zone), call.GetValue(logs) ?? []);
            var folder = Directory.CreateTempSubdirectory("cavra-audit-").FullName;
            try
            {
                var range = EvidenceArchiveCommand.ResolveTimeRange(context, call.GetValue(since)!.Value, call.GetValue(until));
                var archive = await EvidenceDownloader.SaveToNewFileAsync(
                    call, Path.Combine(folder, "archive.zip"), EvidenceArchiveCommand.GetArchivePath(call.Client, range, null));
                using var keys = TrustedEvidenceKeySet.FromApiResponse(await call.Client.Keys.GetAsync(call.CancellationToken));
                return EvaluateAndReport(call.Printer, control, call.GetValue(proof), r => keys.VerifyFile(archive, [], r));
            }
            finally
            {
                Directory.Delete(folder, recursive: true);
            }
        });
    }

    private static Argument<string[]> CreateLogFilesArgument() =>
        new("LOG") { Description = LogArgumentDescription, Arity = ArgumentArity.ZeroOrMore };

    private static Option<string> CreateTimeZoneOption() => new("--zone")
    {
        Description = "Time zone, such as Europe/Berlin, to assume for log timestamps that do not include one",
        HelpName = "ZONE",
        DefaultValueFactory = _ => "UTC",
    };

    private static HostLoginsControl CreateControlFromLogs(CliContext context, string? zone, IReadOnlyList<string> logs)
    {
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(zone ?? "UTC", out var timeZone))
            throw new CliFailureException($"'{zone}' is not a valid time zone. Use a name such as Europe/Berlin.", ExitCodes.Usage);
        var now = context.Time.GetUtcNow();
        var control = new HostLoginsControl(now + TimeSpan.FromDays(1), timeZone) { ReadAt = now };
        AuditLogFileReader.ReadAll(context, logs, control);
        return control;
    }

    /// <summary>
    /// Reads the archive twice: the first pass loads the logs that runs collected, and the second matches runs to the logins in those logs.
    /// </summary>
    private static int EvaluateAndReport(
        CliOutputPrinter printer, HostLoginsControl control, bool withProof, Func<VerifiedSessionObserver, EvidenceVerificationResult> verifyArchive)
    {
        var firstPass = verifyArchive(new(control.ReadCollectedLogs) { RunbookFilter = HostLoginsControl.LogCollectorRunbookId });
        if (firstPass.Verdict is (EvidenceVerdict.Intact or EvidenceVerdict.Unlisted) && !control.HasLogs)
            throw new CliFailureException(
                $"no logs to check: {HostLoginsControl.LogCollectorRunbookId} did not run in this period, and no non-empty log file was "
                    + "specified.\nTo collect logs from the hosts, an operator runs: "
                    + $"{CliExecutable.Name} run start {HostLoginsControl.LogCollectorRunbookId} --ticket AUDIT-1 --env prod",
                ExitCodes.Usage);
        var result = firstPass.Verdict is EvidenceVerdict.Intact or EvidenceVerdict.Unlisted ? verifyArchive(new(control.ProcessSession)) : firstPass;
        return EvidenceControlCommand.ReportControlResult(printer, control, result, withProof);
    }
}
