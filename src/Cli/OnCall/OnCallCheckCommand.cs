using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Domain.OnCall;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.OnCall;

/// <summary>Implements <c>cavra on-call check</c>, which validates an on-call schedule file offline.</summary>
internal static class OnCallCheckCommand
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "On-call schedule file" };
        var tenants = new Option<string[]>("--tenant")
        {
            Description = "Name of a tenant that the schedules may refer to (repeatable). If you specify this option, schedules for any other tenant are "
                + "reported as errors.",
            HelpName = "NAME",
        };
        var command = new Command(
            "check",
            "Validate an on-call schedule file\nThis command does not connect to a server.\n"
                + "Exit codes: 0 (valid), 1 (invalid), 2 (usage error).") { file, tenants };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed => ValidateAndPrintSchedules(context, parsed.GetValue(file)!, parsed.GetValue(tenants) ?? []));
        return command;
    }

    private static int ValidateAndPrintSchedules(CliContext context, string path, string[] tenants)
    {
        var fullPath = Path.GetFullPath(path, context.CurrentDirectory);
        if (!File.Exists(fullPath)) throw new CliFailureException($"file not found: {fullPath}", ExitCodes.Usage);
        var file = OnCallFile.Load(fullPath);
        var tenantErrors = file.Schedules.Where(s => tenants.Length > 0 && !tenants.Contains(s.Tenant, StringComparer.Ordinal))
            .Select(s => $"schedule \"{s.Name}\": tenant \"{s.Tenant}\" does not exist. Use one of these tenants: {string.Join(", ", tenants)}.");
        if (file.Errors.AddRange(tenantErrors) is { IsEmpty: false } errors)
            throw new CliFailureException(string.Join('\n', errors.Select(e => TerminalTextEscaper.EscapeLine($"{path}: {e}"))), ExitCodes.Failed);
        var now = context.Time.GetUtcNow();
        foreach (var schedule in file.Schedules)
            context.Out.WriteLine(TerminalTextEscaper.EscapeLine($"{schedule.Tenant}/{schedule.Name}: {DescribeCurrentShifts(schedule, now)}"));
        foreach (var warning in file.Warnings) context.Out.WriteLine(TerminalTextEscaper.EscapeLine($"warning: {warning}"));
        context.Out.WriteLine($"The file is valid (schedules: {file.Schedules.Length}, warnings: {file.Warnings.Length}).");
        return ExitCodes.Ok;
    }

    private static string DescribeCurrentShifts(OnCallSource schedule, DateTimeOffset now)
    {
        if (schedule.PagerDuty is { } source)
            return $"PagerDuty schedule {source.Id} at {source.Url.Host} (not checked)";
        var shifts = schedule.Rotation?.GetShiftAt(now) is { } shift ? [shift] : schedule.Shifts.Where(s => s.IsActiveAt(now)).ToList();
        return shifts.Count == 0
            ? "nobody is on call now"
            : string.Join(", ", shifts.Select(s => $"{s.Person} until {IanaTimeZoneResolver.FormatLocalTime(s.Until!.Value, TimeZoneInfo.Utc)}"));
    }
}
