using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>
/// Validates the writable paths and network destinations that a step requests. Runs when a runbook is saved and again after input
/// substitution.
/// </summary>
internal static class StepAccessValidator
{
    private static readonly string[] ForbiddenDirectories = ["/proc", "/sys", "/dev", "/run/cavra", "/boot", "/usr", "/bin", "/sbin",
        "/lib", "/lib64"];

    // These directories cannot be writable as a whole, but their subdirectories can. The worker applies further checks.
    private static readonly string[] ProtectedRoots = ["", "/etc", "/home", "/root", "/run", "/tmp", "/var", "/var/lib", "/var/tmp"];

    public static string? ValidateWritablePath(string path)
    {
        if (!path.StartsWith('/') || UnsafeCharacterValidator.ValidateText(path, multiline: false) is not null)
            return $"{ShapeValidator.QuoteForMessage(path)} is not an absolute path.";
        if (path.Contains("//", StringComparison.Ordinal) || path.Split('/').Any(p => p is "." or ".."))
            return $"{ShapeValidator.QuoteForMessage(path)} must not contain //, . or .. segments.";
        var folder = path.TrimEnd('/');
        if (
            Array.IndexOf(ProtectedRoots, folder) >= 0
            || Array.Exists(ForbiddenDirectories, n => folder == n || folder.StartsWith(n + "/", StringComparison.Ordinal))
        )
            return $"Steps are not allowed to write to {ShapeValidator.QuoteForMessage(path)}.";
        return null;
    }

    public static string? ValidateNetworkTarget(string target)
    {
        var colon = target.LastIndexOf(':');
        var host = colon > 0 ? target[..colon] : "";
        if (colon <= 0 || !ushort.TryParse(target[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port == 0)
            return $"{ShapeValidator.QuoteForMessage(target)} is not in host:port format.";
        var isHostName =
            host.Length <= 253
            && host.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            && !host.StartsWith('-')
            && !host.StartsWith('.');
        var isIpLiteral = host is ['[', .., ']'] && System.Net.IPAddress.TryParse(host[1..^1], out _);
        return isHostName || isIpLiteral ? null : $"{ShapeValidator.QuoteForMessage(host)} is not a valid host name or IP address.";
    }
}
