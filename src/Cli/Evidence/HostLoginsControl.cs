using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>
/// What happened on hosts without a run: <c>cavra evidence control host-logins</c> asks an archive, <c>cavra host audit</c> fetches one first.
/// </summary>
internal static class HostLoginsControl
{
    private const string Logs = "System logs that were collected: files, .gz too, or folders of them. Beside them count logs that runs of rb-host-logins read.";

    /// <summary>The control of an archive.</summary>
    internal static Command OfArchive(CliContext context)
    {
        var file = new Argument<string>("ARCHIVE") { Description = "A file of cavra evidence archive." };
        var trust = new EvidenceTrust(context);
        var (logs, zone, proof) = (Files(), Zone(), EvidenceControl.Proof());
        var output = ApiCommand.CreateOutput();
        var command = new Command("host-logins", "Was every login on the hosts one of a run?") { file, logs, zone, proof, output };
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

    /// <summary>The same for the runs of an installation.</summary>
    internal static Command OfHosts(CliContext context)
    {
        var (logs, zone, proof) = (Files(), Zone(), EvidenceControl.Proof());
        var since = PastTime.Option(context, "--since", "Logins from then on");
        since.DefaultValueFactory = _ => context.Time.GetUtcNow() - TimeSpan.FromDays(2);
        var until = PastTime.Option(context, "--until", "Logins before then; up to this moment without it");
        var command = new Command(
            "audit",
            "List the logins on hosts that no run explains: who, when, from where, for how long. "
                + "Exit codes: 0 there are none, 1 there are some or a log could not be read, 2 wrong usage.") { logs, since, until, zone, proof };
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
        Description = "Time zone of log lines that name none, such as Europe/Berlin.",
        HelpName = "ZONE",
        DefaultValueFactory = _ => "UTC",
    };

    private static HostLogins Begin(CliContext context, string? zone, IReadOnlyList<string> logs)
    {
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(zone ?? "UTC", out var known))
            throw new CliFailureException($"'{zone}' is no time zone; write one such as Europe/Berlin.", ExitCodes.Usage);
        var now = context.Time.GetUtcNow();
        var control = new HostLogins(now + TimeSpan.FromDays(1), known) { ReadAt = now };
        LogFiles.Read(context, logs, control);
        return control;
    }

    /// <summary>Reads the archive twice: the logs that runs read must be there before any run can explain a login.</summary>
    private static int Answer(Printer printer, HostLogins control, bool withProof, Func<RunReading, CheckResult> check)
    {
        var first = check(new(control.Read) { OnlyOf = HostLogins.ReadingRunbook });
        if (first.Verdict is (Verdict.Intact or Verdict.Unlisted) && !control.HasLogs)
            throw new CliFailureException(
                $"there is no log to compare with: no run of {HostLogins.ReadingRunbook} is in this time, and no file with log lines was named.\n"
                    + $"Let hosts be read: {ThisCommand.Name} run start {HostLogins.ReadingRunbook} --ticket AUDIT-1",
                ExitCodes.Usage);
        var result = first.Verdict is Verdict.Intact or Verdict.Unlisted ? check(new(control.Take)) : first;
        return EvidenceControl.Answer(printer, control, result, withProof);
    }
}
