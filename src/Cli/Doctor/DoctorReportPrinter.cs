using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Installation.Diagnostics;

namespace Cavra.Actors.Cli.Doctor;

/// <summary>Prints the results of <c>cavra doctor</c>: what was checked, and details only for what needs attention.</summary>
internal static class DoctorReportPrinter
{
    /// <summary>Prints the results and returns whether no check failed.</summary>
    internal static bool Print(CliOutputPrinter printer, List<DiagnosticCheck> machine, List<DiagnosticCheck> installation)
    {
        var failed = machine.Concat(installation).Count(check => check.Status == DiagnosticStatus.Failed);
        var warnings = machine.Concat(installation).Count(check => check.Status == DiagnosticStatus.Warning);
        if (printer.IsJson)
        {
            var report = new DoctorReport(failed == 0,
            [
                .. machine.Select(check => DoctorReportRow.FromCheck("machine", check)),
                .. installation.Select(check => DoctorReportRow.FromCheck("installation", check)),
            ]);
            printer.PrintJson(ApiValue.Serialize(report, DoctorJsonContext.Default.DoctorReport));
            return failed == 0;
        }

        PrintSection(printer, "This machine", machine);
        PrintSection(printer, "Installation", installation);
        printer.PrintLine(Summarize(failed, warnings));
        return failed == 0;
    }

    private static string Summarize(int failed, int warnings) => (failed, warnings) switch
    {
        (0, 0) => "No problems found.",
        (0, 1) => "No check failed, but see the warning above.",
        (0, _) => $"No check failed, but see the {FormatCount(warnings, "warning")} above.",
        (_, 0) => $"{FormatCount(failed, "check")} failed.",
        _ => $"{FormatCount(failed, "check")} failed, with {FormatCount(warnings, "warning")}.",
    };

    /// <summary>Returns the check's name and detail on one line.</summary>
    internal static string FormatCheck(DiagnosticCheck check) =>
        $"{check.Name.Replace('_', ' ')}{(check.Subject is null ? "" : $" ({check.Subject})")}: {check.Detail.ReplaceLineEndings(" ")}";

    private static void PrintSection(CliOutputPrinter printer, string heading, List<DiagnosticCheck> checks)
    {
        printer.PrintLine(heading);
        var passed = checks.Where(check => check.Status == DiagnosticStatus.Ok).Select(check => check.Name)
            .Except(checks.Where(check => check.IsProblem).Select(check => check.Name), StringComparer.Ordinal).ToList();
        if (!printer.IsWide && passed.Count > 0) printer.PrintWrapped(string.Join(", ", passed).Replace('_', ' '), "  ok       ");
        foreach (var check in checks.Where(check => printer.IsWide || check.Status != DiagnosticStatus.Ok).OrderBy(check => check.Status))
        {
            printer.PrintWrapped(FormatCheck(check), $"  {check.StatusName,-9}");
            // The command is not wrapped, so that it can be pasted.
            if (check.Fix is not null) printer.PrintLine($"           fix: {check.Fix}");
        }

        printer.PrintLine("");
    }

    private static string FormatCount(int count, string noun) => FormattableString.Invariant($"{count} {noun}{(count == 1 ? "" : "s")}");
}
