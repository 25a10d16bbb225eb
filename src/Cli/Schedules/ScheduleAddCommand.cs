using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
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
        SecretInputOptions.AddTo(command);
        _timing.AddToCommand(command);
        foreach (var option in (Option[])[_readOnly, _catchUp, _lateness, _replace]) command.Add(option);
        return command.WithApiHandler(context, "operator", AddScheduleAsync);
    }

    private async Task<int> AddScheduleAsync(ApiCommandContext call)
    {
        var request = await CreateRequestAsync(call);
        var resource = call.Client.Schedules[call.GetValue(_name)];
        Schedule stored;
        try
        {
            stored = await resource.PutAsync(request, call.CancellationToken);
        }
        catch (CliFailureException e) when (e.Details.Errors.GetValueOrDefault("environment_profile")?.ToText() is { } problem
            && e.Details.ReadCause().Kind == CauseKinds.EnvironmentChoice)
        {
            // The server reports this as a field error, but it has the same next steps as for a run.
            throw new CliFailureException($"{ApiError.EnvironmentProfileNotDerivable}: {problem}")
            {
                Code = ApiError.EnvironmentProfileNotDerivable,
                Details = e.Details,
            };
        }

        return ScheduleCommands.PrintSchedule(call, stored);
    }

    private async Task<ScheduleRequest> CreateRequestAsync(ApiCommandContext call)
    {
        var timing = _timing.CreateRequest(call);
        var inputs = await InputArgumentParser.ResolveInputsAsync(call, call.GetValue(_runbook), call.GetValue(_inputs) ?? []);
        inputs = await SecretInputOptions.AddValuesAsync(call, call.GetValue(_runbook), inputs);
        var profile = call.GetValue(_profile);
        EnvironmentProfileSelector.Validate(profile, call.GetValue(_environment));
        var request = new ScheduleRequest
        {
            RunbookId = call.GetValue(_runbook),
            TicketId = call.GetValue(_ticket),
            EnvironmentProfile = profile,
            Environment = profile is null ? call.GetValue(_environment) : null,
            ValidationMode = call.GetValue(_mode),
            Reason = call.GetValue(_reason),
            CatchUp = call.GetValue(_catchUp),
            MaxLateness = call.GetValue(_lateness),
            OnlyReads = call.GetValue(_readOnly) ? true : null,
            Inputs = inputs,
            Version = call.GetValue(_replace) ? null : 0,
        };
        timing.CopyTo(request);
        return request;
    }
}
