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
internal static class HostLoginsControl
{
    private const string Logs = "System log files (plain or .gz) or directories, used in addition to logs collected by rb-host-logins runs";

    /// <summary>Creates <c>cavra evidence control host-logins</c>, which checks an archive offline.</summary>
    internal static Command OfArchive(CliContext context)
    {
        var file = new Argument<string>("ARCHIVE") { Description = "Archive from cavra evidence archive" };
        var trust = new EvidenceTrust(context);
        var (logs, zone, proof) = (Files(), Zone(), EvidenceControl.Proof());
        var output = ApiCommand.CreateOutput();
        var command = new Command("host-logins", "Did every host login come from a run?") { file, logs, zone, proof, output };
        foreach (var option in trust.Options) command.Add(option);
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(parsed =>
        {
            var control = Begin(context, parsed.GetValue(zone), parsed.GetValue(logs) ?? []);
            var path = parsed.GetValue(file)!;
            return Answer(new Printer(context, parsed.GetValue(output) == "json"), control, parsed.GetValue(proof), r => trust.Check(parsed, path, r));
        });
        return command;
    }

    /// <summary>Creates <c>cavra host audit</c>, which downloads an archive from the server and then checks it.</summary>
    internal static Command OfHosts(CliContext context)
    {
        var (logs, zone, proof) = (Files(), Zone(), EvidenceControl.Proof());
        var since = PastTime.Option(context, "--since", "Include logins at or after this time");
        since.DefaultValueFactory = _ => context.Time.GetUtcNow() - TimeSpan.FromDays(2);
        var until = PastTime.Option(context, "--until", "Include logins before this time (default: now)");
        var command = new Command(
            "audit",
            "List host logins that did not come from a run\nExit codes: 0 none found, 1 logins found or a log is unreadable, 2 usage "
                + "error.") { logs, since, until, zone, proof };
        if (!ManagedProgram.IsThis) return command.Acting(context).ByManagedProgram();
        return command.Acting(context, "auditor", async call =>
        {
            var control = Begin(context, call.Value(zone), call.Value(logs) ?? []);
            var folder = Directory.CreateTempSubdirectory("cavra-audit-").FullName;
            try
            {
                var range = EvidenceArchive.Range(context, call.Value(since)!.Value, call.Value(until));
                var archive = await NewFile.Save(call, Path.Combine(folder, "archive.zip"), EvidenceArchive.Address(range, null));
                using var keys = TrustedKeys.Of(await call.Api.GetAsync("/api/v1/keys", call.Stop));
                return Answer(call.Printer, control, call.Value(proof), r => keys.Check(archive, [], r));
            }
            finally
            {
                Directory.Delete(folder, recursive: true);
            }
        });
    }

    private static Argument<string[]> Files() => new("LOG") { Description = Logs, Arity = ArgumentArity.ZeroOrMore };

    private static Option<string> Zone() => new("--zone")
    {
        Description = "Time zone to assume for timestamps without one, such as Europe/Berlin",
        HelpName = "ZONE",
        DefaultValueFactory = _ => "UTC",
    };

    private static HostLogins Begin(CliContext context, string? zone, IReadOnlyList<string> logs)
    {
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(zone ?? "UTC", out var known))
            throw new CliFailureException($"'{zone}' is not a valid time zone. Use a name such as Europe/Berlin.", ExitCodes.Usage);
        var now = context.Time.GetUtcNow();
        var control = new HostLogins(now + TimeSpan.FromDays(1), known) { ReadAt = now };
        LogFiles.Read(context, logs, control);
        return control;
    }

    /// <summary>
    /// Reads the archive twice: the first pass loads the logs that runs collected, and the second matches runs to the logins in those logs.
    /// </summary>
    private static int Answer(Printer printer, HostLogins control, bool withProof, Func<RunReading, CheckResult> check)
    {
        var first = check(new(control.Read) { OnlyOf = HostLogins.ReadingRunbook });
        if (first.Verdict is (Verdict.Intact or Verdict.Unlisted) && !control.HasLogs)
            throw new CliFailureException(
                $"no logs to check: {HostLogins.ReadingRunbook} did not run in this period, and no file with log lines was specified.\nTo collect "
                    + $"logs from the hosts, run: {ThisCommand.Name} run start {HostLogins.ReadingRunbook} --ticket AUDIT-1",
                ExitCodes.Usage);
        var result = first.Verdict is Verdict.Intact or Verdict.Unlisted ? check(new(control.Take)) : first;
        return EvidenceControl.Answer(printer, control, result, withProof);
    }
}
