using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>A script with the <see cref="DefaultShell"/>. It runs in bash, or in <c>sh</c> if there is no bash and the script needs none.</summary>
internal static class AdHocScript
{
    /// <summary>Identifies such a script.</summary>
    public const string Header = ScriptInputFormatter.AdHocHeader;

    public static bool HasHeader(string script) => script.StartsWith(Header, StringComparison.Ordinal);

    public static bool HasHeader(StepCommand command) => command.Shell && HasHeader(command.Argv[0]);

    /// <summary>Returns whether the script has the form of a line of <c>cavra shell</c>. Anyone can write one.</summary>
    public static bool IsPromptLine(StepCommand command) => command.Shell && IsPromptLine(command.Argv[0]);

    public static bool IsPromptLine(string script) =>
        HasHeader(script) && script.Contains(ScriptInputFormatter.PromptMarker, StringComparison.Ordinal);

    /// <summary>
    /// Returns the script as policy reads it, with shorthands such as <c>f{,.bak}</c> and <c>|&amp;</c> written out. Other scripts stay
    /// unchanged, so that stored runbooks keep their decisions.
    /// </summary>
    public static string ToAnalyzedText(string script) => HasHeader(script)
        ? PlanningScope.GetOrCompute((nameof(AdHocScript), script), () => ShellScriptParser.ExpandBashShorthands(script), text => 4L * text.Length)
        : script;
}
