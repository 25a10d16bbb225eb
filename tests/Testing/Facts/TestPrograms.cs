using Xunit.v3;

namespace Cavra.Actors.Testing.Facts;

/// <summary>Finds the programs that tests need. Each <c>Require</c> method skips the test if its program is missing.</summary>
public static class TestPrograms
{
    private static readonly string[] UsrFolders = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"];

    // An ordinary user's PATH lacks the folders of the servers.
    private static readonly string[] SearchFolders =
        [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted), .. UsrFolders, "/sbin"];

    /// <summary>Returns the path of a program on the <c>PATH</c>, or null.</summary>
    public static string? Find(string name) => SearchFolders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    /// <summary>Returns the path of a program that sandboxes and test hosts can run, or null. They see only the machine's <c>/usr</c>.</summary>
    /// <param name="name">The program's name, or its path if a script or unit starts it by that path.</param>
    public static string? FindInUsr(string name) => UsrFolders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(IsStoredInUsr);

    public static string Require(string name) => Find(name) ?? throw CreateSkip($"needs {name} on the PATH");

    /// <inheritdoc cref="FindInUsr"/>
    public static string RequireInUsr(string name) => FindInUsr(name) ?? throw CreateSkip(GetUsrSkipReason(name)!);

    /// <summary>Returns why a test cannot run these programs in a sandbox or on a test host, or null if it can.</summary>
    public static string? GetUsrSkipReason(params string[] names)
    {
        var missing = Array.FindAll(names, name => FindInUsr(name) is null);
        return missing.Length == 0 ? null : $"needs {string.Join(", ", missing)} under /usr, because sandboxes and test hosts mount only that";
    }

    private static bool IsStoredInUsr(string path)
    {
        if (!File.Exists(path)) return false;
        var target = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
        // /bin and /sbin are links into /usr.
        return target.Split('/')[1] is "usr" or "bin" or "sbin";
    }

    private static InvalidOperationException CreateSkip(string reason) => new(DynamicSkipToken.Value + reason);
}
