using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Clients;

/// <summary>Types lines into an open <c>cavra shell</c>.</summary>
internal sealed class PromptClient(FeatureWorkspace workspace, string target, string lines) : IFeatureClient
{
    // The prompt prints its help only once the earlier lines have ended.
    private const string HelpCommand = ":help";
    private const string LastHelpLine = "A ticket's investigation";

    private readonly PipedProgram _shell = new(workspace.Start(hasKeys: false, "cavra", "shell", target), refusalPrefix: "cavra: ");

    internal static async Task<IFeatureClient> OpenAsync(FeatureWorkspace workspace, string target, string lines, CancellationToken cancellationToken)
    {
        var client = new PromptClient(workspace, target, lines);
        try
        {
            await client._shell.ExchangeAsync(HelpCommand, LastHelpLine, cancellationToken).WaitAsync(TimeSpan.FromMinutes(1), cancellationToken);
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    public async Task CallAsync(CancellationToken cancellationToken)
    {
        var hasCommand = lines.Contains("{command}", StringComparison.Ordinal);
        var typed = hasCommand ? lines.Replace("{command}", workspace.Read("command").TrimEnd(), StringComparison.Ordinal) : lines;
        workspace.WriteOutput(await _shell.ExchangeAsync($"{typed}\n{HelpCommand}", LastHelpLine, cancellationToken));
    }

    public ValueTask DisposeAsync() => _shell.DisposeAsync();
}
