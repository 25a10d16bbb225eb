using System.CommandLine;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Runs.AdHoc;

namespace Cavra.Actors.Cli.Clouds;

/// <summary>
/// Rewrites <c>do CLOUD COMMAND</c> as <c>do --cloud CLOUD -- COMMAND</c>. Every word after the program's name is the program's, because
/// cloud programs have options such as <c>--output</c>, <c>--timeout</c> and <c>--reason</c> too.
/// </summary>
internal static class LeadingCloudResolver
{
    internal const string OptionName = "--cloud";
    internal const string TargetOptionName = "--target";

    /// <summary>Returns null unless the arguments name a cloud or another such target with an option.</summary>
    internal static IReadOnlyList<string>? RewriteForOption(Command doCommand, string[] args)
    {
        var (options, words) = DoArgumentSplitter.SplitBeforeProgram(doCommand, args, hasTarget: false);
        var hasOption = options.Exists(option => option.Split('=')[0] is OptionName or TargetOptionName);
        return hasOption && words.Count > 0 ? [.. options, "--", .. words] : null;
    }

    /// <summary>Returns null if the arguments do not start with a cloud.</summary>
    internal static async Task<IReadOnlyList<string>?> RewriteAsync(CliContext context, Command root, Command doCommand, string[] args)
    {
        var (options, words) = DoArgumentSplitter.SplitBeforeProgram(doCommand, args, hasTarget: true);
        if (words is not [var name, var program, ..] || LeadingHostResolver.ParseWithoutTarget(root, options, words) is not { } parsed)
            return null;

        // The server then says that the cloud is unknown or restricted, instead of asking someone to approve it as a program.
        var looksLikeCloud = program is "aws" or "gcloud" && name.Contains('-', StringComparison.Ordinal);
        var isCloud = looksLikeCloud || await LeadingHostResolver.FindAsync(
            context, parsed, async api => (await api.Clouds[name].GetAsync(context.CancellationToken)).Name) == name;
        return isCloud ? [options[0], OptionName, name, .. options.Skip(1), "--", .. words.Skip(1)] : null;
    }
}
