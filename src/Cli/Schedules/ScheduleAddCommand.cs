using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule add</c>, which creates or replaces a schedule.</summary>
internal sealed class ScheduleAddCommand
{
    private readonly Argument<string> _name = ScheduleCommands.Resource.CreateNameArgument();
    private readonly ScheduleTimingOptions _timing = new();
    private readonly Option<string> _runbook = new("--runbook") { Description = "Runbook to start", Required = true, HelpName = "ID" };

    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = "Ticket ID for the runs (default: SCHEDULE-NAME)",
        HelpName = "ID",
    };

    private readonly Option<string?> _profile = new("--profile", "-p")
    {
        Description = "Environment profile (default: the strictest profile, if the runbook has only one environment)",
        HelpName = "PROFILE",
    };

    private readonly Option<string?> _mode = new("--mode", "-m") { Description = "Approval mode (default: set by the policy)", HelpName = "MODE" };

    private readonly Option<string[]> _inputs = new("--input", "-i")
    {
        Description = "Runbook input, as in cavra run start (repeatable)",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<string?> _reason = new("--reason") { Description = "Reason for the runs, shown to approvers", HelpName = "TEXT" };

    private readonly Option<string?> _catchUp = new("--catch-up")
    {
        Description = "How to handle runs missed while the server was down",
        HelpName = "skip|once",
    };

    private readonly Option<string?> _lateness = new("--max-lateness")
    {
        Description = "Maximum delay for a missed run with --catch-up once (default: 1d)",
        HelpName = "2h",
    };

    private readonly Option<bool> _readOnly = new("--only-reads") { Description = "Run only the read-only steps, to check that the runbook still works" };
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace an existing schedule with this name" };

    internal static Command Create(CliContext context) => new ScheduleAddCommand().BuildCommand(context);

    private Command BuildCommand(CliContext context)
    {
        _catchUp.AcceptOnlyFromAmong("skip", "once");
        var command = new Command("add", "Add a schedule") { _name, _runbook, _ticket, _profile, _mode, _inputs, _reason };
        _timing.AddToCommand(command);
        foreach (var option in (Option[])[_readOnly, _catchUp, _lateness, _replace]) command.Add(option);
        return command.WithApiHandler(context, "operator", AddScheduleAsync);
    }

    private async Task<int> AddScheduleAsync(ApiCommandContext call)
    {
        var writeTiming = _timing.CreateBodyWriter(call);
        var values = await InputArgumentParser.ResolveInputsAsync(call, call.GetValue(_runbook), call.GetValue(_inputs) ?? []);
        var stored = await call.Api.PutAsync(ScheduleCommands.Resource.GetResourcePath(call.GetValue(_name)), json =>
        {
            json.WriteString("runbook_id", call.GetValue(_runbook));
            json.WriteString("ticket_id", call.GetValue(_ticket));
            json.WriteString("environment_profile", call.GetValue(_profile));
            json.WriteString("validation_mode", call.GetValue(_mode));
            json.WriteString("reason", call.GetValue(_reason));
            json.WriteString("catch_up", call.GetValue(_catchUp));
            json.WriteString("max_lateness", call.GetValue(_lateness));
            if (call.GetValue(_readOnly)) json.WriteBoolean("only_reads", true);
            json.WriteStartObject("inputs");
            foreach (var (input, value) in values)
            {
                json.WritePropertyName(input);
                value.WriteTo(json);
            }

            json.WriteEndObject();
            writeTiming(json);
            if (!call.GetValue(_replace)) json.WriteNumber("version", 0);
        }, call.CancellationToken);
        return ScheduleCommands.PrintSchedule(call, stored);
    }
}
