using System.ComponentModel;
using System.Diagnostics;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Opens URLs in the user's browser: the program in <c>BROWSER</c>, or the desktop's default.</summary>
internal static class BrowserLauncher
{
    /// <summary>Returns whether a browser that this process starts would appear in front of the user.</summary>
    internal static bool IsAvailable(Func<string, string?> getVariable) =>
        getVariable("BROWSER") is not null
        || (getVariable("SSH_CONNECTION") is null && (!OperatingSystem.IsLinux() || (getVariable("DISPLAY") ?? getVariable("WAYLAND_DISPLAY")) is not null));

    /// <summary>Starts the browser without waiting for it. Returns false if there is none.</summary>
    internal static bool TryOpen(string url, Func<string, string?> getVariable)
    {
        // Windows would run any other kind of address as a program.
        if (!IsAvailable(getVariable) || !Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https")) return false;
        try
        {
            using var process = Process.Start(CreateStartInfo(url, getVariable("BROWSER")));
            // Windows returns no process if a browser that is already running opens the URL.
            return process is not null || OperatingSystem.IsWindows();
        }
        catch (Win32Exception)
        {
            return false;
        }
    }

    private static ProcessStartInfo CreateStartInfo(string url, string? browser)
    {
        if (OperatingSystem.IsWindows()) return browser is null ? new(url) { UseShellExecute = true } : new(browser, [url]);
        browser ??= OperatingSystem.IsMacOS() ? "open" : "xdg-open";
        // BROWSER can include arguments, so the shell parses it. The URL is passed as a parameter and is never parsed.
        return new("/bin/sh", ["-c", $"exec {browser} \"$1\" </dev/null >/dev/null 2>&1", "sh", url]);
    }
}
