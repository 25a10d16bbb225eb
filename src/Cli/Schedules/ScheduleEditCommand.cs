using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule edit</c>.</summary>
internal sealed class ScheduleEditCommand() : ResourceEditCommand<Schedule>(ScheduleCommands.Resource)
{
    protected override string[] ReadOnlyFields => ["anchor", "paused", "owner", "refused_in_a_row", "last_run", "next", "outlook"];

    private IReadOnlyDictionary<string, ApiValue>? _secrets;

    // The server keeps the stored cron_days if a request omits it.
    protected override string[] CompoundOptions => ["--cron-days"];

    internal static Command Create(CliContext context) =>
        new ScheduleEditCommand().BuildCommand(context, "operator", ScheduleAddCommand.Create(context));

    protected override string? FindFieldName(string option) => option switch
    {
        "--runbook" => "runbook_id",
        "--ticket" => "ticket_id",
        "--environment" or "--profile" => "environment_profile",
        "--mode" => "validation_mode",
        "--input" or SecretInputOptions.TypedName or SecretInputOptions.FileName => "inputs",
        "--zone" => "time_zone",
        _ => null,
    };

    protected override async Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, Schedule stored)
    {
        var runbook = call.Parsed.GetValue<string>("--runbook") ?? stored.RunbookId;
        if (option.Name == "--environment") return SetEnvironment(call, option, stored);
        if (option.Name == "--input")
        {
            var inputs = await InputArgumentParser.ResolveInputsAsync(call, runbook, call.Parsed.GetRequiredValue<string[]>(option.Name));
            return SetEntries(call, option, [.. inputs.Select(input => (input.Key, input.Value))]);
        }

        if (option.Name is SecretInputOptions.TypedName or SecretInputOptions.FileName)
        {
            _secrets ??= await SecretInputOptions.AddValuesAsync(call, runbook, []);
            return SetEntries(call, option, [.. _secrets.Select(input => (input.Key, input.Value))]);
        }

        var change = await base.ReadChangeAsync(call, option, stored);
        // Drop the stored setting that the new one excludes.
        return option.Name switch
        {
            "--cron" when !IsSpecified(call, "--every") => change + (settings => settings.Remove("every")),
            "--every" when !IsSpecified(call, "--cron") => change + (settings => settings.Remove("cron")),
            "--catch-up" when call.Parsed.GetValue<string>(option.Name) == "skip" => change + (settings => settings.Remove("max_lateness")),
            _ => change,
        };
    }

    protected override Task<int> CompleteAsync(ApiCommandContext call, Schedule saved, Schedule former) =>
        Task.FromResult(ScheduleCommands.PrintSchedule(call, saved));

    // Naming the environment that the schedule already has must not switch between the prod profiles.
    private Action<ResourceSettings> SetEnvironment(ApiCommandContext call, Option option, Schedule stored)
    {
        var environment = call.Parsed.GetRequiredValue<string>("--environment");
        var current = stored.EnvironmentProfile;
        var profile = call.Parsed.GetValue<string>("--profile") ?? (EnvironmentProfileSelector.GetEnvironment(current) == environment ? current : null);
        EnvironmentProfileSelector.Validate(profile, environment);
        var change = SetField(call, option, profile);
        return profile is null ? change + (settings => settings["environment"] = environment) : change;
    }
}
