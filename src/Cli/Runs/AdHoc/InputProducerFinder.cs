using Cavra.Actors.Cli.Wrap.Processes;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Tells a pipeline from the idle pipe that a CI runner or an agent keeps open for the programs that it starts.</summary>
internal static class InputProducerFinder
{
    /// <summary>Returns whether a running program has this process's standard input as its output. Null if the system cannot tell.</summary>
    internal static bool? HasProducer()
    {
        if (!OperatingSystem.IsLinux()) return null;
        var self = Environment.ProcessId;
        if (ReadDescriptor(self, 0) is not { } input || input.StartsWith("socket:", StringComparison.Ordinal)) return false;
        var processes = Directory.EnumerateDirectories("/proc")
            .Select(folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id) ? id : self)
            .Where(id => id != self).ToList();
        if (processes.Exists(process => ReadDescriptor(process, 1) == input)) return true;

        // A producer can hide its descriptors, as sudo does, or redirect its output for a while. A shell makes a pipe only for one.
        var parent = NativeProcess.GetParent();
        return input.StartsWith("pipe:", StringComparison.Ordinal) && CallAncestry.IsShell(parent) && ReadDescriptor(parent, 0) != input;
    }

    private static string? ReadDescriptor(int process, int descriptor)
    {
        try
        {
            return new FileInfo(FormattableString.Invariant($"/proc/{process}/fd/{descriptor}")).LinkTarget;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
