using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence verify</c>, which checks an evidence bundle or archive offline.</summary>
internal static class EvidenceVerify
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Evidence bundle or archive" };
        var trust = new EvidenceTrust(context);
        var command = new Command(
            "verify",
            "Verify evidence offline\nExit codes: 0 intact, 1 tampered, unreadable or possibly incomplete, 2 usage error, 3 untrusted signing key."
        )
        {
            file,
        };
        foreach (var option in trust.Options) command.Add(option);
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(parsed =>
        {
            var result = trust.Check(parsed, parsed.GetValue(file)!);
            foreach (var line in Lines(result)) context.Out.WriteLine(SafeText.Line(line));
            context.Out.WriteLine(SafeText.Line($"{Path.GetFullPath(parsed.GetValue(file)!, context.CurrentDirectory)}: {Words(result)}"));
            return result.Verdict switch
            {
                Verdict.Intact => ExitCodes.Ok,
                Verdict.Tampered or Verdict.Unreadable or Verdict.Unlisted => ExitCodes.Failed,
                _ => EvidenceTrust.KeyNotTrusted,
            };
        });
        return command;
    }

    /// <summary>Returns output lines that describe the verified file, followed by any notes, warnings and findings.</summary>
    internal static IEnumerable<string> Lines(CheckResult result)
    {
        if (result.Manifest is { } manifest)
            yield return $"run {manifest.SessionId} of tenant {manifest.TenantId}, {manifest.State}{(manifest.Ended ? "" : " (still active)")}, "
                + $"created {manifest.CreatedAt:yyyy-MM-dd HH:mm:ss} UTC for {manifest.CreatedBy}";
        if (result.Archive is { } archive) yield return ArchiveWords.Summary(archive);
        foreach (var note in result.Notes) yield return note;
        foreach (var warning in result.Warnings) yield return "warning: " + warning;
        foreach (var finding in result.Findings) yield return $"{finding.Where}: {finding.What}";
    }

    internal static string Words(CheckResult result) => result.Verdict switch
    {
        Verdict.Intact => $"intact, signed with key {result.KeyId}",
        Verdict.Tampered => "TAMPERED",
        Verdict.Unlisted =>
            "POSSIBLY INCOMPLETE: each bundle is intact, but a run may be missing. Export the archive again with this version of Cavra",
        Verdict.Unreadable => "UNREADABLE: the file is truncated or is not an evidence bundle. Download it again",
        _ => "NOT TRUSTED: nothing further was checked",
    };
}
