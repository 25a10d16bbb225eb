using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Redaction;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Parsing;

/// <summary>The command line of <c>cavra do</c>, split by owner.</summary>
/// <param name="Options">The name of the command, and Cavra's options.</param>
/// <param name="Words">Any target, and the user's command.</param>
/// <param name="Unclear">The options among the words that could also be Cavra's.</param>
/// <param name="ClearWords">The words without those options.</param>
internal sealed record DoArguments(List<string> Options, List<string> Words, List<string> Unclear, List<string> ClearWords)
{
    /// <exception cref="CliFailureException">An option could belong to the program or to Cavra.</exception>
    internal void RefuseIfUnclear(CliContext context, bool hasTarget)
    {
        if (Unclear.Count == 0)
            return;
        var start = hasTarget ? 1 : 0;
        List<string> own = [Options[0], .. Words[..start], .. Options[1..]];
        NextStep[] spellings =
        [
            new("For the command", Format(context, [.. own, "--", .. Words[start..]])),
            new("For Cavra", Format(context, [.. own, .. Unclear, "--", .. ClearWords[start..]])),
        ];
        throw new CliFailureException(
            $"{Unclear[0].Split('=')[0]} could be an option of the command or of Cavra, so nothing was run.{RefusalFormatter.FormatSteps(spellings)}",
            ExitCodes.Usage);
    }

    // Error output often ends up in logs.
    private static string Format(CliContext context, List<string> words)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        var safe = redactor.MaskArguments(words).Select((word, index) =>
            index > 0 && words[index - 1] == "--token" ? "TOKEN" : word.StartsWith("--token=", StringComparison.Ordinal) ? "--token=TOKEN" : word);
        return ShellQuoting.FormatCommand(safe.Prepend(context.CommandName));
    }
}
