using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Identifies a file so that the server can tell it from another file with the same name. In a Git checkout, the result is the same in every
/// clone, such as <c>acme/ops:web/restart.yaml</c>. Elsewhere, it is the file's full path.
/// </summary>
internal static class NamingFileLocator
{
    // The API limits the length of a query parameter.
    private const int MaxLength = 200;
    private const int HashLength = 16;

    internal static string Locate(string fullPath)
    {
        var location = FindInRepository(fullPath) ?? fullPath;
        if (location.Length <= MaxLength) return location;
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(location)))[..HashLength];
        return $"{hash}...{location[^(MaxLength / 2)..]}";
    }

    // Reads Git's files directly, because CI images that receive a checkout often have no Git.
    private static string? FindInRepository(string fullPath)
    {
        try
        {
            for (var root = Path.GetDirectoryName(fullPath); root is not null; root = Path.GetDirectoryName(root))
            {
                if (FindGitDirectory(root) is { } git)
                    return $"{GetRepositoryName(git)}:{Path.GetRelativePath(root, fullPath).Replace(Path.DirectorySeparatorChar, '/')}";
            }

            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string? FindGitDirectory(string root)
    {
        var git = Path.Combine(root, ".git");
        // In a linked work tree or a submodule, .git is a file that points to the directory.
        if (File.Exists(git)) git = Path.GetFullPath(File.ReadAllText(git).Replace("gitdir:", "", StringComparison.Ordinal).Trim(), root);
        var common = Path.Combine(git, "commondir");
        if (File.Exists(common)) git = Path.GetFullPath(File.ReadAllText(common).Trim(), git);
        return File.Exists(Path.Combine(git, "config")) ? git : null;
    }

    /// <summary>
    /// Returns the last two segments of the origin's path, which are the same over SSH and HTTPS. A repository without an origin is the origin
    /// of its clones. The part of a URL that can hold a token is dropped.
    /// </summary>
    private static string GetRepositoryName(string git)
    {
        var origin = OriginPathRegex.Match(File.ReadAllText(Path.Combine(git, "config")));
        var segments = (origin.Success ? origin.Groups["path"].Value : git).Split(['/', '\\'], StringSplitOptions.RemoveEmptyEntries)
            .Select(segment => segment.EndsWith(".git", StringComparison.Ordinal) ? segment[..^".git".Length] : segment);
        return string.Join('/', segments.Where(segment => segment is not ("" or ".")).TakeLast(2)).ToLowerInvariant();
    }

    private static BoundedRegex OriginPathRegex => field ??= new(
        """^\[remote "origin"\][^[]*?^\s*url\s*=\s*(\w+://[^/\r\n]*|[^/:\r\n]+:)?(?<path>[^?\r\n]+)""",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture);
}
