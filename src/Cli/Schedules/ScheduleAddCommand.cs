using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule add</c>, which creates or replaces a schedule.</summary>
internal sealed class ScheduleAddCommand
{
    private readonly Argument<string> _name = ScheduleCommands.Resource.CreateNameArgument();
    private readonly ScheduleTimingOptions _timing = new();
    private readonly Option<string> _runbook = new("--runbook") { Description = "Runbook to start", Required = true, HelpName = "ID" };

    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = "Ticket ID for the runs (default: SCHEDULE- followed by the name of the schedule)",
        HelpName = "ID",
    };

    private readonly Option<string?> _profile = new("--profile", "-p")
    {
        Description = "Profile to use instead of the environment's own: dev-flex, staging-standard, prod-standard or prod-critical",
        HelpName = "PROFILE",
    };

    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption("the only one that is possible");

    private readonly Option<string?> _mode = new("--mode", "-m")
    {
        Description = "Approval mode for each run, such as per_step (before each step) or per_phase (before the pre-checks, the main steps and "
            + "the post-checks). By default, the policy sets the mode.",
        HelpName = "MODE",
    };

    private readonly Option<string[]> _inputs = new("--input", "-i")
    {
        Description = "Value for a runbook input (repeatable)",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<string?> _reason = new("--reason") { Description = "Reason for the runs, shown to approvers", HelpName = "TEXT" };

    private readonly Option<string?> _catchUp = new("--catch-up")
    {
        Description = "How to handle runs that were missed while the server was down: `skip` (the default) discards them, and `once` starts a single "
            + "catch-up run",
        HelpName = "skip|once",
    };

    private readonly Option<string?> _lateness = new("--max-lateness")
    {
        Description = "With `--catch-up once`, how long after its scheduled time a missed run can still start (default: 1d)",
        HelpName = "2h",
    };

    private readonly Option<bool> _readOnly = new("--only-reads") { Description = "Run only the read-only steps, to check that the runbook still works" };
    private readonly Option<bool> _replace = new("--replace") { Description = "Replace the schedule if one with this name already exists" };

    internal static Command Create(CliContext context) => new ScheduleAddCommand().BuildCommand(context);

    private Command BuildCommand(CliContext context)
    {
        _catchUp.AcceptOnlyFromAmong("skip", "once");
        var command = new Command(
            "add",
            "Add a schedule that starts a runbook automatically\n"
                + "To set the run times, specify either --cron or --every.") { _name, _runbook, _ticket, _environment, _profile, _mode, _inputs, _reason };
        _timing.AddToCommand(command);
        foreach (var option in (Option[])[_readOnly, _catchUp, _lateness, _replace]) command.Add(option);
        return command.WithApiHandler(context, "operator", AddScheduleAsync);
    }

    private async Task<int> AddScheduleAsync(ApiCommandContext call)
    {
        var writeTiming = _timing.CreateBodyWriter(call);
        var values = (await InputArgumentParser.ResolveInputsAsync(call, call.GetValue(_runbook), call.GetValue(_inputs) ?? []))
            .Select(input => (Name: input.Key, Value: input.Value.Json)).ToList();
        var environment = call.GetValue(_environment);
        EnvironmentProfileSelector.Validate(call.GetValue(_profile), environment);
        JsonElement stored;
        try
        {
            stored = await SaveAsync(call.GetValue(_profile));
        }
        catch (CliFailureException e) when (environment is not null && EnvironmentProfileSelector.IsFieldRejected(e, "environment"))
        {
            stored = await SaveAsync(await EnvironmentProfileSelector.SelectForOldServerAsync(call, environment, call.GetValue(_runbook), "SCHEDULE-1"));
        }
        catch (CliFailureException e) when (e.Problem.GetText("errors.environment_profile") is var problem
            && problem.Contains("several environments", StringComparison.Ordinal))
        {
            // The server reports this as a field error, but it has the same next steps as for a run.
            throw new CliFailureException($"{ApiError.EnvironmentProfileNotDerivable}: {problem}") { Code = ApiError.EnvironmentProfileNotDerivable };
        }

        return ScheduleCommands.PrintSchedule(call, stored);

        Task<JsonElement> SaveAsync(string? profile) => PutScheduleAsync(call, profile, values, writeTiming);
    }

    private Task<JsonElement> PutScheduleAsync(
        ApiCommandContext call, string? profile, IReadOnlyList<(string Name, JsonElement Value)> values, Action<Utf8JsonWriter> writeTiming)
    {
        return call.Api.PutAsync(ScheduleCommands.Resource.GetResourcePath(call.GetValue(_name)), json =>
        {
            json.WriteString("runbook_id", call.GetValue(_runbook));
            json.WriteString("ticket_id", call.GetValue(_ticket));
            json.WriteString("environment_profile", profile);
            if (profile is null && call.GetValue(_environment) is { } environment) json.WriteString("environment", environment);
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
    }
}
