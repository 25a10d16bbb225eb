using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Packages;

/// <summary>
/// Marks a test that needs root and uncommon programs. The test is skipped, naming the missing programs, if they are not installed.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ProgramsFactAttribute : FactAttribute
{
    public ProgramsFactAttribute(params string[] programs)
    {
        Programs = programs;
        Skip = GetSkipReason(programs);
    }

    /// <summary>The programs that the test runs.</summary>
    public IReadOnlyList<string> Programs { get; }

    /// <summary>Returns the reason to skip a test that needs root and these programs, or null if the test can run.</summary>
    internal static string? GetSkipReason(params IEnumerable<string> programs)
    {
        var missing = programs.Where(program => TestPrograms.Find(program) is null).ToList();
        if (!Environment.IsPrivilegedProcess) return "needs root: it makes a system of its own";
        return missing.Count > 0 ? $"not installed: {string.Join(", ", missing)}" : null;
    }
}
