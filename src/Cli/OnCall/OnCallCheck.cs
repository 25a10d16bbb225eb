using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Domain.OnCall;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.OnCall;

/// <summary>Implements <c>cavra on-call check</c>, which validates an on-call schedule file offline.</summary>
internal static class OnCallCheck
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "On-call schedule file" };
        var tenants = new Option<string[]>("--tenant")
        {
            Description = "Name of an existing tenant (repeatable). Schedules for any other tenant are reported as errors.",
            HelpName = "NAME",
        };
        var command = new Command("check", "Validate an on-call file offline\nExit codes: 0 valid, 1 invalid, 2 usage error.") { file, tenants };
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(parsed => Check(context, parsed.GetValue(file)!, parsed.GetValue(tenants) ?? []));
        return command;
    }

    private static int Check(CliContext context, string path, string[] tenants)
    {
        var full = Path.GetFullPath(path, context.CurrentDirectory);
        if (!File.Exists(full)) throw new CliFailureException($"file not found: {full}", ExitCodes.Usage);
        var file = OnCallFile.Load(full);
        var unknown = file.Schedules.Where(s => tenants.Length > 0 && !tenants.Contains(s.Tenant, StringComparer.Ordinal))
            .Select(s => $"schedule \"{s.Name}\": tenant \"{s.Tenant}\" does not exist. Write exactly one of: {string.Join(", ", tenants)}.");
        if (file.Errors.AddRange(unknown) is { IsEmpty: false } errors)
            throw new CliFailureException(string.Join('\n', errors.Select(e => SafeText.Line($"{path}: {e}"))), ExitCodes.Failed);
        var now = context.Time.GetUtcNow();
        foreach (var schedule in file.Schedules)
            context.Out.WriteLine(SafeText.Line($"{schedule.Tenant}/{schedule.Name}: {Describe(schedule, now)}"));
        foreach (var warning in file.Warnings) context.Out.WriteLine(SafeText.Line($"warning: {warning}"));
        context.Out.WriteLine($"The file is valid (schedules: {file.Schedules.Length}, warnings: {file.Warnings.Length}).");
        return ExitCodes.Ok;
    }

    private static string Describe(OnCallSource schedule, DateTimeOffset now)
    {
        if (schedule.PagerDuty is { } source) return $"PagerDuty schedule {source.Id} at {source.Url.Host} (not contacted)";
        var shifts = schedule.Rotation?.At(now) is { } turn ? [turn] : schedule.Shifts.Where(s => s.Holds(now)).ToList();
        return shifts.Count == 0
            ? "nobody is on call now"
            : string.Join(", ", shifts.Select(s => $"{s.Person} until {ZoneTime.Show(s.Until!.Value, TimeZoneInfo.Utc)}"));
    }
}
