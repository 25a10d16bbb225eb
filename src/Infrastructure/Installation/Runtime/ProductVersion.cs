using System.Reflection;

namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// The version of this build, such as <c>0.1.0.659+fd20af03613d</c>: what the source tree sets, the commits since then, and the commit. It stands
/// in a file beside the programs (deploy/packages/version): compiled in, it would compile every project again after each commit.
/// </summary>
public static class ProductVersion
{
    private const string FileName = "version";

    /// <summary>The version with its commit, as far as they are known.</summary>
    public static string Text { get; } = Read(AppContext.BaseDirectory) ?? Compiled();

    /// <summary>The version alone.</summary>
    public static string Number => Text.Split('+')[0];

    /// <summary>The version of the programs in a folder; null when it has none.</summary>
    internal static string? Read(string folder)
    {
        var file = Path.Combine(folder, FileName);
        return File.Exists(file) && File.ReadAllText(file).Trim() is { Length: > 0 } text ? text : null;
    }

    private static string Compiled() =>
        typeof(ProductVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "0";
}
