using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Commands;

/// <summary>Writes a command's script, files and secrets to its standard input.</summary>
internal static class CommandInputWriter
{
    /// <summary>Writes the script, and then the files that it asks for.</summary>
    internal static async Task WriteAsync(RunningCommand running, StepFileSender? files)
    {
        await WriteScriptAsync(running);
        if (files is not null)
            await files.SendAsync();
    }

    /// <summary>Writes the script to standard input with its secrets inserted, and leaves the stream open.</summary>
    internal static async Task WriteScriptAsync(RunningCommand running)
    {
        // A multi-host process has no script, and already has its secrets in its environment.
        if (running.Process.Input is not { } input || running.Launch.InputScript is not { Length: > 0 } script)
            return;
        try
        {
            if (running.Launch.UsesRemoteLauncher)
            {
                await LauncherInputWriter.WriteLauncherInputAsync(input, running.Launch, running.Step);
                return;
            }

            if (running.Launch.PasswordCredentialId is { } password)
            {
                await input.WriteAsync(GetFirstLine(running.Step.Credentials.Single(c => c.Id == password).Content));
                await input.WriteAsync("\n"u8.ToArray());
            }

            var parts = script.Split(ConnectorLaunch.SecretsMarker, 2);
            await input.WriteAsync(Encoding.UTF8.GetBytes(parts[0]));
            foreach (var variable in running.Step.SecretEnvironment)
                await WriteSecretExportAsync(input, variable);
            await input.WriteAsync(Encoding.UTF8.GetBytes(parts.Length > 1 ? parts[1] : ""));
            await input.FlushAsync();
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The process exited before reading all input. Its exit status reports the cause.
        }
    }

    /// <summary>Returns the first line of a password, dropping the line break that editors add at the end of a file.</summary>
    internal static ReadOnlyMemory<byte> GetFirstLine(ReadOnlyMemory<byte> secret) =>
        secret.Span.IndexOfAny((byte)'\n', (byte)'\r') is var length and >= 0 ? secret[..length] : secret;

    /// <summary>
    /// Writes a POSIX shell assignment that exports the secret. The value passes through a single buffer, which is cleared afterward.
    /// </summary>
    private static async Task WriteSecretExportAsync(Stream input, SecretVariable variable)
    {
        await input.WriteAsync(Encoding.ASCII.GetBytes($"{variable.Name}='"));
        var quoted = GC.AllocateUninitializedArray<byte>((variable.Value.Length * 4) + 1, pinned: true);
        try
        {
            var length = 0;
            foreach (var value in variable.Value.Span)
            {
                if (value == (byte)'\'')
                    "'\\'"u8.CopyTo(quoted.AsSpan((length += 3) - 3));
                quoted[length++] = value;
            }

            await input.WriteAsync(quoted.AsMemory(0, length));
        }
        finally
        {
            Array.Clear(quoted);
        }

        await input.WriteAsync(Encoding.ASCII.GetBytes($"'\nexport {variable.Name}\n"));
    }
}
