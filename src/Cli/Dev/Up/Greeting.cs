using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Prints the instance's URLs and some example commands after startup.</summary>
internal static class Greeting
{
    internal static async Task PrintAsync(CliContext context, LocalInstallation installation, DevFile dev, CancellationToken cancellationToken)
    {
        var cavra = context.CommandName;
        // Only the development issuer provides tokens here. With an external identity provider, the CLI has no token for API calls.
        var isDevelopment = dev.Tokens.TryGetValue("admin", out var admin);
        var runbooks = admin is null
            ? $"add one with {cavra} runbook apply FILE"
            : await RunbooksAsync(dev, admin, cancellationToken);
        await context.Out.WriteLineAsync(
            $"""

            Cavra Actors is running.
              console    {await ConsoleAsync(dev, cancellationToken)}
              API        {dev.Api}   (OpenAPI: {dev.Api}/openapi/v1.json)
              workers    {dev.Agent}   (mTLS)
              tokens     {(isDevelopment ? installation.Data.DevFile : "from your identity provider (CAVRA_JWKS); set CAVRA_TOKEN to use the CLI")}
              logs       {dev.Logs}
              runbooks   {runbooks}

            Try these commands in another terminal:
              {cavra} run start rb-host-health --ticket HOST-1 --watch
              {cavra} run start rb-disk-pressure --ticket INC-1 --watch
              {cavra} run start rb-service-restart --ticket CHG-1 --profile staging-standard --watch
              {cavra} approvals
              {cavra} approve RUN --step N
            Ctrl-C stops everything.
            """);
    }

    private static async Task<string> ConsoleAsync(DevFile dev, CancellationToken cancellationToken)
    {
        try
        {
            using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
            using var answer = await http.GetAsync(new Uri(dev.Console), cancellationToken);
            return answer.IsSuccessStatusCode ? dev.Console : "not built: install Node.js 20.19 or newer, then restart";
        }
        catch (HttpRequestException)
        {
            return dev.Console;
        }
    }

    /// <summary>
    /// Describes how many runbooks are loaded. The count includes the samples, because the API server loads them before it publishes its
    /// address.
    /// </summary>
    private static async Task<string> RunbooksAsync(DevFile dev, string admin, CancellationToken cancellationToken)
    {
        using var api = new ApiClient(new ApiTarget(new Uri(dev.Api), admin));
        var runbooks = await api.GetAsync("/api/v1/runbooks?limit=200", cancellationToken);
        var more = runbooks.Text("next_cursor") is { Length: > 0 } ? " and more" : "";
        return string.Create(CultureInfo.InvariantCulture, $"{runbooks.Items("items").Count()}{more} loaded for tenant demo");
    }
}
