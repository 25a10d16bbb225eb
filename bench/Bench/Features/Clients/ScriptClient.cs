using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Clients;

/// <summary>Runs a script in a waiting bash. The CLI, the drop-ins and the plain tools are all timed in this way.</summary>
internal sealed class ScriptClient(FeatureWorkspace workspace, string script, bool hasKeys, params string[] command) : IFeatureClient
{
    private const string ExitMarker = "exit code";

    private readonly PipedProgram _shell = new(workspace.Start(hasKeys, command));

    internal static ScriptClient ForPlainTool(FeatureWorkspace workspace, string script) =>
        new(workspace, FeatureWorkspace.Functions + script, hasKeys: true, "bash");

    internal static ScriptClient ForCli(FeatureWorkspace workspace, string script) => new(workspace, script, hasKeys: false, "bash");

    internal static async Task<IFeatureClient> ForWrapperAsync(
        FeatureWorkspace workspace, string script, string setup, CancellationToken cancellationToken)
    {
        var client = new ScriptClient(workspace, script, hasKeys: false, "cavra", "wrap", "--", "bash");
        try
        {
            await client.RunAsync(setup, cancellationToken).WaitAsync(TimeSpan.FromMinutes(5), cancellationToken);
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    public Task CallAsync(CancellationToken cancellationToken) => RunAsync(script, cancellationToken);

    public ValueTask DisposeAsync() => _shell.DisposeAsync();

    private async Task RunAsync(string text, CancellationToken cancellationToken)
    {
        var lines = $"(set -eo pipefail\n{text}\n) </dev/null >out 2>errors; echo {ExitMarker} $?";
        var answer = (await _shell.ExchangeAsync(lines, ExitMarker, cancellationToken)).Trim();
        if (!answer.EndsWith($"{ExitMarker} 0", StringComparison.Ordinal))
            throw new InvalidOperationException($"{(hasKeys ? "the plain tool" : "Cavra")} has {answer}: {workspace.ReadEnd("errors")} {_shell.RecentErrors}");
    }
}
