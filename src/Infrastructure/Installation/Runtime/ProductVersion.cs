using System.Reflection;

namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// The version of this build, such as <c>0.1.0.659+fd20af03613d</c>: the base version, the number of commits since it was set, and the
/// commit hash. It is read from a file next to the binaries (<c>deploy/packages/version</c>), because compiling it in would rebuild every
/// project after each commit.
/// </summary>
public static class ProductVersion
{
    private const string FileName = "version";

    /// <summary>The full version, including the commit hash if it is known.</summary>
    public static string FullVersion { get; } = ReadVersionFile(AppContext.BaseDirectory) ?? GetAssemblyVersion();

    /// <summary>The version without the commit hash.</summary>
    public static string Number => FullVersion.Split('+')[0];

    /// <summary>Returns the version in a directory's version file, or null if there is none.</summary>
    internal static string? ReadVersionFile(string folder)
    {
        var file = Path.Combine(folder, FileName);
        return File.Exists(file) && File.ReadAllText(file).Trim() is { Length: > 0 } text ? text : null;
    }

    private static string GetAssemblyVersion() =>
        typeof(ProductVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0";
}
