using System.ComponentModel;
using System.Diagnostics;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Opens URLs in the user's browser: the program in <c>BROWSER</c>, or the desktop's default.</summary>
internal static class BrowserLauncher
{
    /// <summary>Returns whether a browser that this process starts would appear in front of the user.</summary>
    internal static bool IsAvailable(Func<string, string?> getVariable) =>
        getVariable("BROWSER") is not null
        || (getVariable("SSH_CONNECTION") is null && (OperatingSystem.IsMacOS() || (getVariable("DISPLAY") ?? getVariable("WAYLAND_DISPLAY")) is not null));

    /// <summary>Starts the browser without waiting for it. Returns false if there is none.</summary>
    internal static bool TryOpen(string url, Func<string, string?> getVariable)
    {
        if (!IsAvailable(getVariable)) return false;
        var browser = getVariable("BROWSER") ?? (OperatingSystem.IsMacOS() ? "open" : "xdg-open");
        // BROWSER can include arguments, so the shell parses it. The URL is passed as a parameter and is never parsed.
        var startInfo = new ProcessStartInfo("/bin/sh", ["-c", $"exec {browser} \"$1\" </dev/null >/dev/null 2>&1", "sh", url]);
        try
        {
            using var process = Process.Start(startInfo);
            return process is not null;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
