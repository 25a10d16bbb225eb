using System.Diagnostics;
using Cavra.Actors.Cli.Connection;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Shows the output of a read in the user's own pager, without writing it to a file.</summary>
internal static class LocalPager
{
    internal static async Task<int> ShowAsync(ApiCommandContext call, Func<ApiCommandContext, Task<int>> read)
    {
        if (OperatingSystem.IsWindows())
            return await read(call);
        await using var output = new StringWriter(CultureInfo.InvariantCulture);
        var exitCode = await read(call with { Context = call.Context with { Out = output } });
        if (output.GetStringBuilder().Length == 0)
            return exitCode;
        var command = call.Context.GetVariable("PAGER") ?? "exec \"$(command -v less || command -v more || echo cat)\"";
        using var pager = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", command]) { UseShellExecute = false, RedirectStandardInput = true })!;
        try
        {
            await using var input = pager.StandardInput;
            await input.WriteAsync(output.GetStringBuilder(), CancellationToken.None);
        }
        catch (IOException)
        {
            // The user left the pager before it had read everything.
        }

        // Ctrl-C belongs to the pager.
        await pager.WaitForExitAsync(call.Context.CancellationToken);
        return exitCode;
    }
}
