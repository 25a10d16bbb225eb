using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>
/// Implements <c>cavra account</c>, which manages service accounts for programs and AI agents (docs/guides/service-accounts.md).
/// </summary>
internal static class AccountCommands
{
    internal static readonly ResourceCommandFactory AccountResource = new("/api/v1/accounts", "account");

    internal static Command Create(CliContext context) =>
        new("account", "Manage service accounts for programs and AI agents")
        {
            AccountAddCommand.Create(context),
            AccountEditCommand.Create(context),
            CreateListCommand(context),
            AccountResource.CreateShowCommand(context, "Show a service account's permissions, run limits and tokens", PrintAccount),
            AccountResource.CreateRemoveCommand(context, "admin", "Remove a service account and its tokens"),
            CreateEnableOrDisableCommand(context, "enable", "Enable a disabled service account", "enabled"),
            CreateEnableOrDisableCommand(context, "disable", "Disable a service account\n"
                + "Requests from the account are blocked. Runs that it has already started are not stopped.", "disabled"),
            AccountTokenCommands.Create(context),
            CreateAiAgentControlCommand(context, "stop-agents", "Block all requests from AI agents\n"
                + "Runs that AI agents have already started are not stopped. To lift the block, use `cavra account resume-agents`.", "stop"),
            CreateAiAgentControlCommand(context, "resume-agents", "Allow requests from AI agents again after `cavra account stop-agents`", "resume"),
        };

    /// <summary>Prints an account's properties and its tokens.</summary>
    internal static void PrintAccount(ApiCommandContext call, JsonElement account)
    {
        var team = account.GetText("team") is { Length: > 0 } text ? $", team {text}" : "";
        call.Printer.PrintFields(
            ("account", account.GetText("name")),
            ("kind", account.GetText("kind")),
            ("for", account.GetText("description")),
            ("owner", account.GetText("owner") + team),
            ("roles", account.GetText("roles")),
            ("runbooks", FormatListOrAll(account, "runbooks")),
            ("environments", FormatListOrAll(account, "environments")),
            ("starts", FormatStartUsage(account)),
            ("expires", account.GetLocalTimeText("expires_at")),
            ("state", FormatAccountState(account, call.Context.Time.GetUtcNow()))
        );
        foreach (var token in account.GetItems("tokens"))
            call.Printer.PrintLine(
                $"token {token.GetText("id")}: {FormatTokenStatus(token, call.Context.Time.GetUtcNow())}, created {token.GetLocalTimeText("created_at")} by "
                    + $"{token.GetText("created_by")}"
            );
    }

    private static Command CreateListCommand(CliContext context) =>
        new Command("list", "List service accounts").WithApiHandler(context, "viewer", async call =>
        {
            var accounts = await PagedListReader.ReadAllPagesAsync(call, AccountResource.CollectionPath + "?limit=200");
            call.Printer.PrintPage(
                accounts,
                $"no service accounts; add one with: {CliExecutable.Name} account add NAME",
                new JsonTableColumn("ACCOUNT", "name"),
                new JsonTableColumn("KIND", "kind") { IsOptional = true },
                new JsonTableColumn("OWNER", "owner"),
                new JsonTableColumn("ROLES", "roles"),
                new JsonTableColumn("RUNBOOKS", account => FormatListOrAll(account, "runbooks")),
                new JsonTableColumn("ENVIRONMENTS", account => FormatListOrAll(account, "environments")),
                new JsonTableColumn("STARTS", FormatStartUsage) { IsOptional = true },
                new JsonTableColumn("STATE", account => FormatAccountState(account, context.Time.GetUtcNow()))
            );
            if (call.Printer.IsJson) return ExitCodes.Ok;
            var aiAgentStatus = await call.Api.GetAsync(AccountResource.CollectionPath + "/agents", call.CancellationToken);
            if (aiAgentStatus.IsTrue("stopped"))
                call.Printer.PrintStatus($"All AI agents were blocked by {aiAgentStatus.GetText("by")} at {aiAgentStatus.GetLocalTimeText("at")}: {aiAgentStatus.GetText("reason")}");
            return ExitCodes.Ok;
        });

    private static Command CreateEnableOrDisableCommand(CliContext context, string verb, string description, string pastTense)
    {
        var name = AccountResource.CreateNameArgument();
        var command = new Command(verb, description) { name };
        var reason = verb == "disable" ? CreateReasonOption() : null;
        if (reason is not null)
            command.Add(reason);
        return command.WithApiHandler(context, "admin", async call =>
        {
            var account = await call.Api.PostAsync(
                $"{AccountResource.GetResourcePath(call.GetValue(name))}/{verb}", CreateReasonBodyWriter(call, reason), null, call.CancellationToken);
            return call.Printer.PrintResponse(account, $"{account.GetText("name")} {pastTense}");
        });
    }

    private static Command CreateAiAgentControlCommand(CliContext context, string name, string description, string verb)
    {
        var command = new Command(name, description);
        var reason = verb == "stop" ? CreateReasonOption() : null;
        if (reason is not null)
            command.Add(reason);
        return command.WithApiHandler(context, "admin", async call =>
        {
            var aiAgentStatus = await call.Api.PostAsync(
                $"{AccountResource.CollectionPath}/agents/{verb}", CreateReasonBodyWriter(call, reason), null, call.CancellationToken);
            return call.Printer.PrintResponse(
                aiAgentStatus,
                verb == "stop" ? $"all AI agents are blocked; to unblock them, run: {CliExecutable.Name} account "
                    + "resume-agents" : "AI agents are unblocked");
        });
    }

    private static Option<string> CreateReasonOption() =>
        new("--reason")
        {
            Description = "Reason for blocking AI agents. Agents see it in the error message when a request is blocked.",
            Required = true,
            HelpName = "TEXT",
        };

    private static Action<Utf8JsonWriter> CreateReasonBodyWriter(ApiCommandContext call, Option<string>? reason) =>
        json =>
        {
            if (reason is not null)
                json.WriteString("reason", call.GetValue(reason));
        };

    private static string FormatListOrAll(JsonElement account, string propertyName) =>
        account.GetText(propertyName) is { Length: > 0 } text ? text : "all";

    private static string FormatStartUsage(JsonElement account)
    {
        var (dailyLimit, perHost) = (account.GetText("starts_per_day"), account.GetText("starts_per_host_per_day"));
        var used = account.GetText("starts_in_last_day") + (dailyLimit.Length > 0 ? $" of {dailyLimit}" : "") + " in 24 h";
        return perHost.Length > 0 ? $"{used}; limit per host: {perHost}" : used;
    }

    private static string FormatAccountState(JsonElement account, DateTimeOffset now)
    {
        if (!account.IsTrue("enabled"))
            return $"disabled: {account.GetText("disabled_reason")}";
        if (IsExpired(account, now))
            return "expired";
        return account.GetItems("tokens").Any(t => t.GetText("revoked_at").Length == 0 && !IsExpired(t, now)) ? "enabled" : "enabled, no token";
    }

    private static string FormatTokenStatus(JsonElement token, DateTimeOffset now)
    {
        if (token.GetText("revoked_at").Length > 0)
            return $"revoked {token.GetLocalTimeText("revoked_at")} by {token.GetText("revoked_by")}";
        var used = token.GetText("last_used_at").Length > 0 ? $"used {token.GetLocalTimeText("last_used_at")}" : "never used";
        return $"{(IsExpired(token, now) ? "expired" : "until")} {token.GetLocalTimeText("expires_at")}, {used}";
    }

    private static bool IsExpired(JsonElement resource, DateTimeOffset now) =>
        DateTimeOffset.TryParse(resource.GetText("expires_at"), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var expiresAt)
            && expiresAt <= now;
}
