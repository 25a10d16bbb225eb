using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.People;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>
/// Implements <c>cavra account</c>, which manages service accounts for programs and AI agents (docs/guides/sign-in.md).
/// </summary>
internal static class AccountCommands
{
    internal static readonly ResourceCommandFactory<ServiceAccount> AccountResource = new("account", client => client.Accounts);

    internal static Command Create(CliContext context) =>
        new("account", "Manage service accounts for programs and AI agents")
        {
            AccountAddCommand.Create(context),
            AccountEditCommand.Create(context),
            CreateListCommand(context),
            AccountResource.CreateShowCommand(context, "Show a service account's permissions, run limits and tokens", PrintCheckedAccountAsync),
            CreateRemoveCommand(context),
            CreateEnableOrDisableCommand(context, "enable", "Enable a disabled service account", "enabled"),
            CreateEnableOrDisableCommand(context, "disable", "Disable a service account\n"
                + "Requests from the account are blocked, and its runs that have not begun to make changes are withdrawn.", "disabled"),
            AccountTokenCommands.Create(context),
            CreateAiAgentControlCommand(context, "stop-agents", "Block all requests from AI agents\n"
                + "Runs that AI agents have already started are not stopped. To lift the block, use `cavra account resume-agents`.", "stop"),
            CreateAiAgentControlCommand(context, "resume-agents", "Allow requests from AI agents again after `cavra account stop-agents`", "resume"),
        };

    /// <summary>Prints an account, and warns if its owner is unknown.</summary>
    internal static async Task PrintCheckedAccountAsync(ApiCommandContext call, ServiceAccount account)
    {
        if (!call.Printer.TryPrintJson(account)) PrintAccount(call, account);
        try
        {
            var owner = await call.Client.Accounts[account.Name].Owner.GetAsync(call.CancellationToken);
            if (owner.Warning is { Length: > 0 } warning) call.Printer.PrintStatus($"warning: {warning}");
        }
        catch (CliFailureException)
        {
            // The account is saved and printed, so the command has succeeded.
        }
    }

    private static void PrintAccount(ApiCommandContext call, ServiceAccount account)
    {
        var team = account.Team is { Length: > 0 } text ? $", team {text}" : "";
        call.Printer.PrintFields(
            ("account", account.Name),
            ("kind", account.Kind),
            ("for", account.Description),
            ("owner", account.Owner + team),
            ("roles", FormatRoles(account)),
            ("runbooks", FormatListOrAll(account.Runbooks)),
            ("environments", FormatListOrAll(account.Environments)),
            ("starts", FormatStartUsage(account)),
            ("reads", account.ReadsPerDay is { } reads ? $"up to {reads} in 24 h" : ""),
            ("expires", account.ExpiresAt.ToLocalTimeText()),
            ("state", FormatAccountState(account, call.Context.Time.GetUtcNow()))
        );
        foreach (var token in account.Tokens)
            call.Printer.PrintLine(
                $"token {token.Id}: {FormatTokenStatus(token, call.Context.Time.GetUtcNow())}, created {token.CreatedAt.ToLocalTimeText()} by "
                    + $"{token.CreatedBy}"
            );
    }

    private static Command CreateListCommand(CliContext context) =>
        new Command("list", "List service accounts").WithApiHandler(context, "viewer", async call =>
        {
            var accounts = await call.Client.Accounts.GetAllAsync(call.CancellationToken);
            call.Printer.PrintPage(
                accounts,
                $"no service accounts; add one with: {CliExecutable.Name} account add NAME",
                new("ACCOUNT", account => account.Name),
                new("KIND", account => account.Kind) { IsOptional = true },
                new("OWNER", account => account.Owner),
                new("ROLES", FormatRoles),
                new("RUNBOOKS", account => FormatListOrAll(account.Runbooks)),
                new("ENVIRONMENTS", account => FormatListOrAll(account.Environments)),
                new("STARTS", FormatStartUsage) { IsOptional = true },
                new("STATE", account => FormatAccountState(account, context.Time.GetUtcNow()))
            );
            if (call.Printer.IsJson) return ExitCodes.Ok;
            var aiAgentStatus = await call.Client.Accounts.Agents.GetAsync(call.CancellationToken);
            if (aiAgentStatus.Stopped)
                call.Printer.PrintStatus($"All AI agents were blocked by {aiAgentStatus.By} at {aiAgentStatus.At.ToLocalTimeText()}: {aiAgentStatus.Reason}");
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
            var resource = call.Client.Accounts[call.GetValue(name)];
            var account = reason is null
                ? await resource.Enable.PostAsync(call.CancellationToken)
                : await resource.Disable.PostAsync(new AccountReason { Reason = call.GetValue(reason) }, call.CancellationToken);
            return PrintChange(call, account, pastTense);
        });
    }

    private static Command CreateRemoveCommand(CliContext context)
    {
        var name = AccountResource.CreateNameArgument();
        var dependents = new DependentReporter();
        var command = new Command("remove", "Remove a service account and its tokens\nIts runs that have not begun to make changes are withdrawn.")
        {
            name, dependents.YesOption,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var account = call.Client.Accounts[call.GetValue(name)];
            await dependents.ConfirmAsync(call, call.GetValue(name), account.Removal.Path);
            return PrintChange(call, await account.DeleteAsync(call.CancellationToken), "removed");
        });
    }

    private static int PrintChange(ApiCommandContext call, ServiceAccount account, string pastTense) => call.Printer.PrintResponse(account, () =>
    {
        call.Printer.PrintLine($"{account.Name} {pastTense}");
        UserPrinter.PrintRevocation(call.Printer, account.Ended, account.ContinuingRuns);
    });

    private static Command CreateAiAgentControlCommand(CliContext context, string name, string description, string verb)
    {
        var command = new Command(name, description);
        var reason = verb == "stop" ? CreateReasonOption() : null;
        if (reason is not null)
            command.Add(reason);
        return command.WithApiHandler(context, "admin", async call =>
        {
            var agents = call.Client.Accounts.Agents;
            var aiAgentStatus = reason is null
                ? await agents.Resume.PostAsync(call.CancellationToken)
                : await agents.Stop.PostAsync(new AccountReason { Reason = call.GetValue(reason) }, call.CancellationToken);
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

    private static string FormatListOrAll(IReadOnlyList<string> values) => values.Count > 0 ? values.ToText() : "all";

    private static string FormatRoles(ServiceAccount account) => account.Roles.ToText() + (account.ReadOnly ? " (read-only)" : "");

    private static string FormatStartUsage(ServiceAccount account)
    {
        var used = account.StartsInLastDay.ToText() + (account.StartsPerDay is { } dailyLimit ? $" of {dailyLimit}" : "") + " in 24 h";
        return account.StartsPerHostPerDay is { } perHost ? $"{used}; limit per host: {perHost}" : used;
    }

    private static string FormatAccountState(ServiceAccount account, DateTimeOffset now)
    {
        if (!account.Enabled) return $"disabled: {account.DisabledReason}";
        if (account.ExpiresAt <= now) return "expired";
        return account.Tokens.All(token => token.RevokedAt is not null || token.ExpiresAt <= now) ? "enabled, no token" : "enabled";
    }

    private static string FormatTokenStatus(AccountToken token, DateTimeOffset now)
    {
        if (token.RevokedAt is not null) return $"revoked {token.RevokedAt.ToLocalTimeText()} by {token.RevokedBy}";
        var used = token.LastUsedAt is null ? "never used" : $"used {token.LastUsedAt.ToLocalTimeText()}";
        return $"{(token.ExpiresAt <= now ? "expired" : "until")} {token.ExpiresAt.ToLocalTimeText()}, {used}";
    }
}
