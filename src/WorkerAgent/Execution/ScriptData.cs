using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Writes the input for a remote launcher that runs only an approved script. The script comes first, then the password, files and secrets,
/// each preceded by a line with its length.
/// </summary>
internal static class ScriptData
{
    internal static async Task Write(Stream input, ConnectorLaunch launch, StepRun step)
    {
        await Write(input, Encoding.UTF8.GetBytes(launch.Input!));
        if (launch.Password is { } password)
            await Write(input, CommandProcess.FirstLine(step.Credentials.Single(c => c.Id == password).Content));
        foreach (var given in step.Files)
        {
            await using var file = new FileStream(given.Source, FileMode.Open, FileAccess.Read, FileShare.Read);
            await WriteLength(input, file.Length);
            await file.CopyToAsync(input);
        }

        foreach (var variable in step.SecretEnvironment)
            await Write(input, variable.Value);
        await input.WriteAsync("run\n"u8.ToArray());
        await input.FlushAsync();
    }

    private static async Task Write(Stream input, ReadOnlyMemory<byte> block)
    {
        await WriteLength(input, block.Length);
        await input.WriteAsync(block);
    }

    private static ValueTask WriteLength(Stream input, long length) =>
        input.WriteAsync(Encoding.ASCII.GetBytes(length.ToString(CultureInfo.InvariantCulture) + "\n"));
}
