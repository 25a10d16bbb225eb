using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>The command-line options that define when a schedule runs.</summary>
internal sealed class ScheduleTimingOptions
{
    private readonly Option<string?> _cron = new("--cron")
    {
        Description = "Cron expression: minute, hour, day of month, month and day of week, with an optional leading seconds field",
        HelpName = "'0 3 * * *'",
    };

    private readonly Option<string?> _days = new("--cron-days")
    {
        Description = "How to combine the day-of-month and day-of-week fields of --cron. With `either` (the default), a date must match at least one "
            + "field, as in crontab. With `both`, it must match both fields.",
        HelpName = "either|both",
    };

    private readonly Option<string?> _every = new("--every")
    {
        Description = "Fixed interval between runs. Use this option instead of --cron.",
        HelpName = "15m",
    };
    private readonly Option<string?> _zone = new("--zone")
    {
        Description = "Time zone for the --cron expression and blackout periods (default: UTC)",
        HelpName = "Europe/Berlin",
    };

    private readonly Option<string[]> _quiet = new("--quiet")
    {
        Description = "Period during which no runs start, such as sat-sun, 'mon-fri 09:00-17:00' or 2026-12-24..2027-01-02 (repeatable)",
        HelpName = "PERIOD",
    };

    private readonly Option<string?> _jitter = new("--jitter") { Description = "Maximum random delay before each run", HelpName = "10m" };

    internal void AddToCommand(Command command)
    {
        _days.AcceptOnlyFromAmong("either", "both");
        foreach (var option in (Option[])[_cron, _days, _every, _zone, _quiet, _jitter]) command.Add(option);
    }

    /// <summary>Returns a request that contains only the timing options.</summary>
    /// <exception cref="CliFailureException">Neither or both of <c>--cron</c> and <c>--every</c> were specified.</exception>
    internal SchedulePreviewRequest CreateRequest(ApiCommandContext call)
    {
        if (call.GetValue(_cron) is null == call.GetValue(_every) is null)
            throw new CliFailureException("specify either --cron or --every.", ExitCodes.Usage);
        return new()
        {
            Cron = call.GetValue(_cron),
            CronDays = call.GetValue(_days),
            Every = call.GetValue(_every),
            TimeZone = call.GetValue(_zone),
            Jitter = call.GetValue(_jitter),
            Quiet = call.GetValue(_quiet) ?? [],
        };
    }
}
