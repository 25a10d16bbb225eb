using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>
/// Writes the input for a remote launcher that runs only an approved script. The script comes first, then the password and secrets,
/// each preceded by a line with its length.
/// </summary>
internal static class LauncherInputWriter
{
    internal static async Task WriteLauncherInputAsync(Stream input, ConnectorLaunch launch, StepExecution step)
    {
        await WriteBlockAsync(input, Encoding.UTF8.GetBytes(launch.InputScript!));
        if (launch.PasswordCredentialId is { } password)
            await WriteBlockAsync(input, CommandInputWriter.GetFirstLine(step.Credentials.Single(c => c.Id == password).Content));
        foreach (var variable in step.SecretEnvironment)
            await WriteBlockAsync(input, variable.Value);
        await input.WriteAsync("run\n"u8.ToArray());
        await input.FlushAsync();
    }

    private static async Task WriteBlockAsync(Stream input, ReadOnlyMemory<byte> block)
    {
        await WriteLengthAsync(input, block.Length);
        await input.WriteAsync(block);
    }

    private static ValueTask WriteLengthAsync(Stream input, long length) =>
        input.WriteAsync(Encoding.ASCII.GetBytes(length.ToString(CultureInfo.InvariantCulture) + "\n"));
}
