using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Implements <c>cavra schedule edit</c>.</summary>
internal sealed class ScheduleEditCommand() : ResourceEditCommand(ScheduleCommands.Resource)
{
    protected override string[] ReadOnlyFields => ["anchor", "paused", "owner", "refused_in_a_row", "last_run", "next", "outlook"];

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
        "--input" => "inputs",
        "--zone" => "time_zone",
        _ => null,
    };

    protected override async Task<Action<JsonObject>> ReadChangeAsync(ApiCommandContext call, Option option, JsonElement stored)
    {
        var runbook = call.Parsed.GetValue<string>("--runbook") ?? stored.GetText("runbook_id");
        if (option.Name == "--environment") return SetEnvironment(call, option, stored);
        if (option.Name == "--input")
        {
            var inputs = (await InputArgumentParser.ResolveInputsAsync(call, runbook, call.Parsed.GetRequiredValue<string[]>(option.Name)))
                .Select(input => (Name: input.Key, Value: input.Value.Json)).ToList();
            return SetEntries(call, option, [.. inputs.Select(input => (input.Name, JsonNode.Parse(input.Value.GetRawText())))]);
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

    protected override Task<int> CompleteAsync(ApiCommandContext call, JsonElement saved, JsonElement former) =>
        Task.FromResult(ScheduleCommands.PrintSchedule(call, saved));

    protected override async Task<(JsonElement Saved, JsonElement Former)> SaveAsync(
        ApiCommandContext call, string path, JsonElement stored, Action<JsonObject> change)
    {
        try
        {
            return await base.SaveAsync(call, path, stored, change);
        }
        catch (CliFailureException e) when (EnvironmentProfileSelector.IsFieldRejected(e, "environment"))
        {
            var profile = await EnvironmentProfileSelector.SelectForOldServerAsync(
                call, call.Parsed.GetRequiredValue<string>("--environment"), call.Parsed.GetValue<string>("--runbook") ?? stored.GetText("runbook_id"),
                stored.GetText("ticket_id"));
            return await base.SaveAsync(call, path, stored, change + (settings =>
            {
                settings.Remove("environment");
                settings["environment_profile"] = profile;
            }));
        }
    }

    // Naming the environment that the schedule already has must not switch between the prod profiles.
    private Action<JsonObject> SetEnvironment(ApiCommandContext call, Option option, JsonElement stored)
    {
        var environment = call.Parsed.GetRequiredValue<string>("--environment");
        var current = stored.GetText("environment_profile");
        var profile = call.Parsed.GetValue<string>("--profile") ?? (EnvironmentProfileSelector.GetEnvironment(current) == environment ? current : null);
        EnvironmentProfileSelector.Validate(profile, environment);
        var change = SetField(call, option, profile);
        return profile is null ? change + (settings => settings["environment"] = environment) : change;
    }
}
