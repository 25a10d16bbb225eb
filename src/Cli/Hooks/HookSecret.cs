using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook secret</c>, which replaces a webhook's secret.</summary>
internal static class HookSecret
{
    internal static Command Create(CliContext context)
    {
        var name = HookCommands.Kind.Name();
        var file = new Option<string?>("--from")
        {
            Description = "File with a secret issued by the provider, such as PagerDuty, or - for standard input (default: generate a secret)",
            HelpName = "FILE",
        };
        var command = new Command("secret", "Replace a webhook's secret and invalidate the old one") { name, file };
        return command.Acting(context, "admin", async call =>
        {
            var given = call.Value(file) is { } path ? Encoding.UTF8.GetString(await HookFile.Read(context, path, call.Stop)).Trim() : null;
            using var body = HookFile.Json(new JsonObject { ["secret"] = given });
            var saved = await call.Api.SendAsync(HttpMethod.Post, HookCommands.Kind.Path(call.Value(name)) + "/secret", body, call.Stop);
            if (call.Printer.Json) call.Printer.Document(saved);
            else call.Printer.Line($"replaced the secret for {saved.Text("hook.name")}");
            Print(call, saved);
            return ExitCodes.Ok;
        });
    }

    /// <summary>Prints the webhook's secret if the response includes one and the output format is not JSON.</summary>
    internal static void Print(ApiCall call, JsonElement saved)
    {
        if (call.Printer.Json || saved.Text("secret") is not { Length: > 0 } secret) return;
        call.Printer.Line($"secret       {secret}");
        call.Printer.Remark("The secret will not be shown again. Add it to your alert provider as described in docs/guides/webhooks.md.");
    }
}
