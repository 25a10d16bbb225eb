using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>Implements <c>cavra account add</c>.</summary>
internal static class AccountAdd
{
    internal static Command Create(CliContext context)
    {
        var name = AccountCommands.Kind.Name();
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
        var roles = Many("--role", "Role to grant: viewer or operator (repeatable; default: operator)", "ROLE");
        roles.AcceptOnlyFromAmong("viewer", "operator");
        var runbooks = Many(
            "--runbook",
            "Runbook the account may run, or a prefix such as 'rb-disk-*' (repeatable; default: all)",
            "ID"
        );
        var environments = Many("--environment", "Environment the account may use (repeatable; default: all)", "dev|staging|prod");
        environments.Aliases.Add("-e");
        environments.AcceptOnlyFromAmong("dev", "staging", "prod");
        var starts = new Option<int?>("--starts-per-day")
        {
            Description = "Maximum runs per 24 hours (default for AI agents: 50)",
            HelpName = "N",
        };
        var perHost = new Option<int?>("--starts-per-host") { Description = "Maximum runs per host per 24 hours", HelpName = "N" };
        var expires = LifeTime.Option("--expires-in", "Account lifetime, such as 30d or 12h (default: never expires)");
        var replace = new Option<bool>("--replace")
        {
            Description = "Replace all limits of an existing account, keeping its tokens",
        };
        var command = new Command("add", "Add a service account")
        {
            name, kind, owner, team, description, roles, runbooks, environments, starts, perHost, expires, replace,
        };
        return command.Acting(context, "admin", async call =>
        {
            var stored = await call.Api.PutAsync(AccountCommands.Kind.Path(call.Value(name)), json =>
            {
                json.WriteString("kind", call.Value(kind));
                Text(json, ("owner", call.Value(owner)), ("team", call.Value(team)), ("description", call.Value(description)));
                List(json, "roles", call.Value(roles));
                List(json, "runbooks", call.Value(runbooks));
                List(json, "environments", call.Value(environments));
                if (call.Value(starts) is { } most) json.WriteNumber("starts_per_day", most);
                if (call.Value(perHost) is { } onOne) json.WriteNumber("starts_per_host_per_day", onOne);
                LifeTime.Write(json, context, call.Value(expires));
                if (!call.Value(replace)) json.WriteNumber("version", 0);
            }, call.Stop);
            if (call.Printer.Json) call.Printer.Document(stored);
            else AccountCommands.Print(call, stored);
            if (!stored.Items("tokens").Any())
                call.Printer.Remark($"To create a token for this account, run: {ThisCommand.Name} account token create {stored.Text("name")}");
            return ExitCodes.Ok;
        });
    }

    private static Option<string[]> Many(string name, string description, string value) => new(name) { Description = description, HelpName = value };

    private static void Text(Utf8JsonWriter json, params ReadOnlySpan<(string Name, string? Value)> members)
    {
        foreach (var (name, value) in members)
        {
            if (value is not null) json.WriteString(name, value);
        }
    }

    private static void List(Utf8JsonWriter json, string name, string[]? values)
    {
        if (values is null or []) return;
        json.WriteStartArray(name);
        foreach (var value in values) json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
