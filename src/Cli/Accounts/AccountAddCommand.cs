using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>Implements <c>cavra account add</c>.</summary>
internal static class AccountAddCommand
{
    internal static Command Create(CliContext context)
    {
        var name = AccountCommands.AccountResource.CreateNameArgument();
        var kind = new Option<string>("--kind")
        {
            Description = "Account type: automation (a script or pipeline) or an AI agent",
            DefaultValueFactory = _ => "account",
            HelpName = "account|agent",
        };
        kind.AcceptOnlyFromAmong("account", "agent");
        var owner = new Option<string?>("--owner")
        {
            Description = "Account owner (default: you). The owner cannot approve the account's runs.",
            HelpName = "NAME",
        };
        var team = new Option<string?>("--team") { Description = "Team to contact about the account", HelpName = "NAME" };
        var description = new Option<string?>("--description") { Description = "Purpose of the account", HelpName = "TEXT" };
        var roles = CreateRepeatableOption("--role", "Role to grant: viewer or operator (repeatable; default: operator)", "ROLE");
        roles.AcceptOnlyFromAmong("viewer", "operator");
        var runbooks = CreateRepeatableOption(
            "--runbook",
            "Runbook the account may run, or a prefix such as 'rb-disk-*' (repeatable; default: all)",
            "ID"
        );
        var environments = CreateRepeatableOption("--environment", "Environment the account may use (repeatable; default: all)", "dev|staging|prod");
        environments.Aliases.Add("-e");
        environments.AcceptOnlyFromAmong("dev", "staging", "prod");
        var startsPerDay = new Option<int?>("--starts-per-day")
        {
            Description = "Maximum runs per 24 hours (default for AI agents: 50)",
            HelpName = "N",
        };
        var startsPerHost = new Option<int?>("--starts-per-host") { Description = "Maximum runs per host per 24 hours", HelpName = "N" };
        var expires = LifetimeOptionHelper.CreateDurationOption("--expires-in", "Account lifetime, such as 30d or 12h (default: never expires)");
        var replace = new Option<bool>("--replace")
        {
            Description = "Replace all limits of an existing account, keeping its tokens",
        };
        var command = new Command("add", "Add a service account")
        {
            name, kind, owner, team, description, roles, runbooks, environments, startsPerDay, startsPerHost, expires, replace,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var stored = await call.Api.PutAsync(AccountCommands.AccountResource.GetResourcePath(call.GetValue(name)), json =>
            {
                json.WriteString("kind", call.GetValue(kind));
                WriteOptionalStrings(
                    json, ("owner", call.GetValue(owner)), ("team", call.GetValue(team)), ("description", call.GetValue(description)));
                WriteOptionalArray(json, "roles", call.GetValue(roles));
                WriteOptionalArray(json, "runbooks", call.GetValue(runbooks));
                WriteOptionalArray(json, "environments", call.GetValue(environments));
                if (call.GetValue(startsPerDay) is { } dailyLimit) json.WriteNumber("starts_per_day", dailyLimit);
                if (call.GetValue(startsPerHost) is { } perHostLimit) json.WriteNumber("starts_per_host_per_day", perHostLimit);
                LifetimeOptionHelper.WriteExpiresAt(json, context, call.GetValue(expires));
                if (!call.GetValue(replace)) json.WriteNumber("version", 0);
            }, call.CancellationToken);
            if (call.Printer.IsJson) call.Printer.PrintJson(stored);
            else AccountCommands.PrintAccount(call, stored);
            if (!stored.GetItems("tokens").Any())
                call.Printer.PrintStatus(
                    $"To create a token for this account, run: {CliExecutable.Name} account token create {stored.GetText("name")}");
            return ExitCodes.Ok;
        });
    }

    private static Option<string[]> CreateRepeatableOption(string name, string description, string helpName) =>
        new(name) { Description = description, HelpName = helpName };

    private static void WriteOptionalStrings(Utf8JsonWriter json, params ReadOnlySpan<(string Name, string? Value)> members)
    {
        foreach (var (name, value) in members)
        {
            if (value is not null) json.WriteString(name, value);
        }
    }

    private static void WriteOptionalArray(Utf8JsonWriter json, string name, string[]? values)
    {
        if (values is null or []) return;
        json.WriteStartArray(name);
        foreach (var value in values) json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
