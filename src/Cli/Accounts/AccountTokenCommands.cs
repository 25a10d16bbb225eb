using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>
/// Implements <c>cavra account token</c>. A new token is the only text on standard output, so it can be piped directly to a secret store.
/// </summary>
internal static class AccountTokenCommands
{
    internal static Command Create(CliContext context) =>
        new("token", "Create, rotate and revoke service account tokens") { CreateIssueCommand(context), CreateRotateCommand(
            context), CreateRevokeCommand(context) };

    private static Argument<string> CreateTokenIdArgument() => new("TOKEN") { Description = "Token ID, as listed by `cavra account show`" };

    internal static Option<TimeSpan?> CreateExpiresInOption() =>
        LifetimeOptionHelper.CreateDurationOption("--expires-in", "Token lifetime, up to 366d (default: 90d)");

    private static Command CreateIssueCommand(CliContext context)
    {
        var (name, expires) = (AccountCommands.AccountResource.CreateNameArgument(), CreateExpiresInOption());
        var command = new Command(
            "create",
            "Create a token for a service account\nThe token is printed to standard output and cannot be displayed again.") { name, expires };
        return command.WithApiHandler(context, "admin", async call =>
            PrintNewToken(call, await call.Client.Accounts[call.GetValue(name)].Tokens.PostAsync(
                new TokenRequest { ExpiresAt = LifetimeOptionHelper.FormatExpiry(context, call.GetValue(expires)) }, call.CancellationToken)));
    }

    private static Command CreateRotateCommand(CliContext context)
    {
        var (name, token, expires) = (AccountCommands.AccountResource.CreateNameArgument(), CreateTokenIdArgument(), CreateExpiresInOption());
        var overlap = LifetimeOptionHelper.CreateDurationOption("--overlap", "How long the old token stays valid, up to 7d (default: 1h)");
        var command = new Command(
            "rotate",
            "Replace a service account's token with a new one\nThe old token remains valid for an overlap period and then expires.")
        {
            name, token, expires, overlap,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var rotation = new TokenRotation
            {
                ExpiresAt = LifetimeOptionHelper.FormatExpiry(context, call.GetValue(expires)),
                OverlapMinutes = call.GetValue(overlap) is { } duration ? (long)Math.Ceiling(duration.TotalMinutes) : null,
            };
            var oldToken = call.Client.Accounts[call.GetValue(name)].Tokens[call.GetValue(token)];
            return PrintNewToken(call, await oldToken.Rotate.PostAsync(rotation, call.CancellationToken));
        });
    }

    private static Command CreateRevokeCommand(CliContext context)
    {
        var (name, token) = (AccountCommands.AccountResource.CreateNameArgument(), CreateTokenIdArgument());
        return new Command(
            "revoke",
            "Revoke a service account's token\nRuns that were started with the token are not stopped.") { name, token }.WithApiHandler(context,
            "admin", async call =>
        {
            var account = await call.Client.Accounts[call.GetValue(name)].Tokens[call.GetValue(token)].DeleteAsync(call.CancellationToken);
            return call.Printer.PrintResponse(account, $"revoked token {call.GetValue(token)} of account {account.Name}");
        });
    }

    internal static int PrintNewToken(ApiCommandContext call, NewTokenAnswer token)
    {
        if (call.Printer.TryPrintJson(token)) return ExitCodes.Ok;
        call.Printer.PrintLine(token.Secret);
        call.Printer.PrintStatus(
            $"Token {token.Id} for {token.Account.Name} expires {token.ExpiresAt.ToLocalTimeText()}. It will not be shown again. To use it, set the "
                + "CAVRA_TOKEN environment variable."
        );
        return ExitCodes.Ok;
    }
}
