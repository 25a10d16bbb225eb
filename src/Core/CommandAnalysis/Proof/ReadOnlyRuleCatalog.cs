using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Answers whether an invocation is proven read-only. <see cref="ReadOnlyCommandCatalog"/> answers whether it appears to be.</summary>
internal static class ReadOnlyRuleCatalog
{
    public static bool HasRuleForProgram(string program) => ReadOnlyProgramTable.Current.GetRules(program)
        .Any(rule => !rule.IsAlwaysReadOnly && !rule.IsChecker && !rule.Traits.HasFlag(ProgramTraits.Unproven));

    public static bool IsAlwaysReadOnly(string program) => ReadOnlyProgramTable.Current.GetRules(program) is [{ IsAlwaysReadOnly: true }, ..];

    public static bool IsLauncher(string program) =>
        ReadOnlyProgramTable.Current.GetRules(program).Any(rule => rule.Traits.HasFlag(ProgramTraits.Launcher));

    /// <summary>For a wrapper, <paramref name="inner"/> receives the wrapped command, which the caller must check.</summary>
    public static bool IsReadOnlyCall(string program, IReadOnlyList<ShellWord> arguments, bool hasInput, out IReadOnlyList<ShellWord> inner) =>
        ReadOnlyProgramTable.Current.IsReadOnlyCall(program, arguments, hasInput, out inner);
}
