using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>
/// Implements <c>cavra account token</c>. A new token is the only text on standard output, so it can be piped directly to a secret store.
/// </summary>
internal static class AccountTokenCommands
{
    internal static Command Create(CliContext context) =>
        new("token", "Create, rotate and revoke service account tokens") { Make(context), Rotate(context), Revoke(context) };

    private static Argument<string> Token() => new("TOKEN") { Description = "Token ID, as shown by cavra account show" };

    private static Option<TimeSpan?> Expires() => LifeTime.Option("--expires-in", "Token lifetime, up to 366d (default: 90d)");

    private static Command Make(CliContext context)
    {
        var (name, expires) = (AccountCommands.Kind.Name(), Expires());
        var command = new Command("create", "Create a token and print it once to standard output") { name, expires };
        return command.Acting(context, "admin", async call =>
            Print(call, await call.Api.PostAsync(
                AccountCommands.Kind.Path(call.Value(name)) + "/tokens", json => LifeTime.Write(json, context, call.Value(expires)), null, call.Stop)));
    }

    private static Command Rotate(CliContext context)
    {
        var (name, token, expires) = (AccountCommands.Kind.Name(), Token(), Expires());
        var overlap = LifeTime.Option("--overlap", "How long the old token stays valid, up to 7d (default: 1h)");
        var command = new Command("rotate", "Create a replacement token and expire the old one after an overlap period")
        {
            name, token, expires, overlap,
        };
        return command.Acting(context, "admin", async call =>
        {
            void Members(Utf8JsonWriter json)
            {
                LifeTime.Write(json, context, call.Value(expires));
                if (call.Value(overlap) is { } given) json.WriteNumber("overlap_minutes", (long)Math.Ceiling(given.TotalMinutes));
            }

            return Print(call, await call.Api.PostAsync($"{Path(call, name, token)}/rotate", Members, null, call.Stop));
        });
    }

    private static Command Revoke(CliContext context)
    {
        var (name, token) = (AccountCommands.Kind.Name(), Token());
        return new Command("revoke", "Revoke a token without stopping the runs it started") { name, token }.Acting(context, "admin", async call =>
        {
            var account = await call.Api.DeleteAsync(Path(call, name, token), call.Stop);
            return call.Printer.Answer(account, $"revoked token {call.Value(token)} of account {account.Text("name")}");
        });
    }

    private static string Path(ApiCall call, Argument<string> name, Argument<string> token) =>
        $"{AccountCommands.Kind.Path(call.Value(name))}/tokens/{Uri.EscapeDataString(call.Value(token))}";

    private static int Print(ApiCall call, JsonElement made)
    {
        if (call.Printer.WroteJson(made)) return ExitCodes.Ok;
        call.Printer.Line(made.Text("secret"));
        call.Printer.Remark(
            $"Token {made.Text("id")} for {made.Text("account.name")} expires {made.Time("expires_at")}. It will not be shown again. Pass it to the "
                + "program as CAVRA_TOKEN."
        );
        return ExitCodes.Ok;
    }
}
