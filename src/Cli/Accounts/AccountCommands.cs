using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>
/// Implements <c>cavra account</c>, which manages service accounts for programs and AI agents (docs/guides/service-accounts.md).
/// </summary>
internal static class AccountCommands
{
    internal static readonly NamedKind Kind = new("/api/v1/accounts", "account");

    internal static Command Create(CliContext context) =>
        new("account", "Manage service accounts for programs and AI agents")
        {
            AccountAdd.Create(context),
            List(context),
            Kind.Show(context, "Show a service account with its limits and tokens", Print),
            Kind.Remove(context, "admin", "Remove a service account and its tokens"),
            Change(context, "enable", "Enable a disabled service account", "enabled"),
            Change(context, "disable", "Disable a service account without stopping its active runs", "disabled"),
            AccountTokenCommands.Create(context),
            Agents(context, "stop-agents", "Block all requests from AI agents without stopping their active runs", "stop"),
            Agents(context, "resume-agents", "Allow requests from AI agents again", "resume"),
        };

    /// <summary>Prints an account's properties and its tokens.</summary>
    internal static void Print(ApiCall call, JsonElement account)
    {
        var team = account.Text("team") is { Length: > 0 } text ? $", team {text}" : "";
        call.Printer.Facts(
            ("account", account.Text("name")),
            ("kind", account.Text("kind")),
            ("for", account.Text("description")),
            ("owner", account.Text("owner") + team),
            ("roles", account.Text("roles")),
            ("runbooks", Listed(account, "runbooks")),
            ("environments", Listed(account, "environments")),
            ("starts", Starts(account)),
            ("expires", account.Time("expires_at")),
            ("state", State(account, call.Context.Time.GetUtcNow()))
        );
        foreach (var token in account.Items("tokens"))
            call.Printer.Line(
                $"token {token.Text("id")}: {Describe(token, call.Context.Time.GetUtcNow())}, created {token.Time("created_at")} by "
                    + $"{token.Text("created_by")}"
            );
    }

    private static Command List(CliContext context) =>
        new Command("list", "List service accounts").Acting(context, "viewer", async call =>
        {
            var accounts = await WholeList.Read(call, Kind.Root + "?limit=200");
            call.Printer.Page(
                accounts,
                $"no service accounts; add one with: {ThisCommand.Name} account add NAME",
                new Column("ACCOUNT", "name"),
                new Column("KIND", "kind"),
                new Column("OWNER", "owner"),
                new Column("ROLES", "roles"),
                new Column("RUNBOOKS", account => Listed(account, "runbooks")),
                new Column("ENVIRONMENTS", account => Listed(account, "environments")),
                new Column("STARTS", Starts),
                new Column("STATE", account => State(account, context.Time.GetUtcNow()))
            );
            if (call.Printer.Json) return ExitCodes.Ok;
            var agents = await call.Api.GetAsync(Kind.Root + "/agents", call.Stop);
            if (agents.IsTrue("stopped"))
                call.Printer.Remark($"All AI agents were blocked by {agents.Text("by")} at {agents.Time("at")}: {agents.Text("reason")}");
            return ExitCodes.Ok;
        });

    private static Command Change(CliContext context, string verb, string description, string done)
    {
        var name = Kind.Name();
        var command = new Command(verb, description) { name };
        var reason = verb == "disable" ? Reason() : null;
        if (reason is not null)
            command.Add(reason);
        return command.Acting(context, "admin", async call =>
        {
            var account = await call.Api.PostAsync($"{Kind.Path(call.Value(name))}/{verb}", Members(call, reason), null, call.Stop);
            return call.Printer.Answer(account, $"{account.Text("name")} {done}");
        });
    }

    private static Command Agents(CliContext context, string name, string description, string verb)
    {
        var command = new Command(name, description);
        var reason = verb == "stop" ? Reason() : null;
        if (reason is not null)
            command.Add(reason);
        return command.Acting(context, "admin", async call =>
        {
            var agents = await call.Api.PostAsync($"{Kind.Root}/agents/{verb}", Members(call, reason), null, call.Stop);
            return call.Printer.Answer(
                agents,
                verb == "stop" ? $"all AI agents are blocked; to unblock them, run: {ThisCommand.Name} account "
                    + "resume-agents" : "AI agents are unblocked");
        });
    }

    private static Option<string> Reason() =>
        new("--reason")
        {
            Description = "Reason to include in the error message for each blocked request",
            Required = true,
            HelpName = "TEXT",
        };

    private static Action<Utf8JsonWriter> Members(ApiCall call, Option<string>? reason) =>
        json =>
        {
            if (reason is not null)
                json.WriteString("reason", call.Value(reason));
        };

    private static string Listed(JsonElement account, string name) => account.Text(name) is { Length: > 0 } text ? text : "all";

    private static string Starts(JsonElement account)
    {
        var (most, perHost) = (account.Text("starts_per_day"), account.Text("starts_per_host_per_day"));
        var used = account.Text("starts_in_last_day") + (most.Length > 0 ? $" of {most}" : "") + " in 24 h";
        return perHost.Length > 0 ? $"{used}, {perHost} on one host" : used;
    }

    private static string State(JsonElement account, DateTimeOffset now)
    {
        if (!account.IsTrue("enabled"))
            return $"disabled: {account.Text("disabled_reason")}";
        if (IsOver(account, now))
            return "expired";
        return account.Items("tokens").Any(t => t.Text("revoked_at").Length == 0 && !IsOver(t, now)) ? "enabled" : "enabled, no token";
    }

    private static string Describe(JsonElement token, DateTimeOffset now)
    {
        if (token.Text("revoked_at").Length > 0)
            return $"revoked {token.Time("revoked_at")} by {token.Text("revoked_by")}";
        var used = token.Text("last_used_at").Length > 0 ? $"used {token.Time("last_used_at")}" : "never used";
        return $"{(IsOver(token, now) ? "expired" : "until")} {token.Time("expires_at")}, {used}";
    }

    private static bool IsOver(JsonElement thing, DateTimeOffset now) =>
        DateTimeOffset.TryParse(thing.Text("expires_at"), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var end) && end <= now;
}
