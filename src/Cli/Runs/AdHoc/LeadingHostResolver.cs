using System.CommandLine;
using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Clouds;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Runs.AdHoc.Folders;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>
/// Rewrites <c>do HOST COMMAND</c> as <c>do --hosts HOST -- COMMAND</c>, and likewise for a cluster or cloud. This precedes parsing, because only
/// the inventory tells a host from a program, and that decides whose option the <c>-h</c> in <c>do web-1 df -h</c> is.
/// </summary>
internal static class LeadingHostResolver
{
    private static readonly string[] TargetOptions = ["--hosts", "--cluster", LeadingCloudResolver.OptionName, LeadingCloudResolver.TargetOptionName];

    /// <summary>Returns null if the arguments do not start with a target.</summary>
    /// <exception cref="CliFailureException">An option could belong to the program or to Cavra.</exception>
    internal static async Task<IReadOnlyList<string>?> RewriteAsync(CliContext context, Command root, string[] args)
    {
        if (args is not ["do" or "exec", ..]) return null;
        var command = root.Subcommands.First(command => command.Name == "do");
        var rewritten = LeadingCloudResolver.RewriteForOption(command, args) ?? await RewriteTargetAsync(context, root, command, args);
        if (rewritten is null) DoArgumentSplitter.Split(command, args, hasTarget: false).RefuseIfUnclear(context, hasTarget: false);
        return rewritten;
    }

    private static async Task<IReadOnlyList<string>?> RewriteTargetAsync(CliContext context, Command root, Command command, string[] args)
    {
        var split = DoArgumentSplitter.Split(command, args, hasTarget: true);
        var (options, words) = (split.Options, split.Words);
        if (ParseWithoutTarget(root, options, words) is not { } parsed) return await LeadingCloudResolver.RewriteAsync(context, root, command, args);

        var target = words[0];
        var name = target.Split('@')[^1];
        if (name is "" or ['.', ..]) return null;
        var login = await FindAsync(context, parsed, async api => await api.Hosts[name].GetAsync(context.CancellationToken) is var host
            && host.Name == name ? host.User : null);
        var hasFolder = HasOption(parsed, FolderOptions.OptionName);
        if (login is null && (hasFolder || words.Skip(1).SelectMany(word => word.Split(' ', '(')).Any(KubeCall.IsClient))
            && await FindAsync(context, parsed, async api => (await api.KubeClusters[target].GetAsync(context.CancellationToken)).Name) == target)
            return Rewrite("--cluster", target);
        if (login is null && DumpCommand.IsDump(words[1])
            && await FindAsync(context, parsed, async api => (await api.Databases[target].GetAsync(context.CancellationToken)).Name) == target)
            return Rewrite(LeadingCloudResolver.TargetOptionName, $"{TargetKindNames.Database}/{target}");
        if (login is null && await LeadingCloudResolver.RewriteAsync(context, root, command, args) is { } onCloud) return onCloud;
        if (login is null && hasFolder && args.Contains("--"))
            throw new CliFailureException($"there is no host, cluster or cloud named {target}, or you do not have access to it.", ExitCodes.Usage);
        // The server then says that the host is unknown or restricted, instead of asking someone to approve it as a program.
        if (login is null && (args.Contains("--") || words[1].StartsWith('-') || !LooksLikeHost(target))) return null;
        if (login is not null && target != name && target != $"{login}@{name}")
            throw new CliFailureException($"Cavra logs in to {name} as {login}. To run as another user, add --become USER.", ExitCodes.Usage);
        return Rewrite("--hosts", name);

        string[] Rewrite(string option, string value)
        {
            split.RefuseIfUnclear(context, hasTarget: true);
            return [options[0], option, value, .. options.Skip(1), "--", .. words.Skip(1)];
        }
    }

    /// <summary>Returns null if the first word cannot be a target, or the options are invalid or already name one.</summary>
    internal static ParseResult? ParseWithoutTarget(Command root, List<string> options, List<string> words)
    {
        if (words is not [[not '.', ..] target, _, ..] || target.AsSpan().ContainsAny("/= ")) return null;
        var parsed = CliApplication.Parse(root, [.. options, "--", .. words]);
        return UsageErrorFormatter.GetErrors(parsed).Count > 0 || TargetOptions.Any(name => HasOption(parsed, name)) ? null : parsed;
    }

    private static bool HasOption(ParseResult parsed, string name) =>
        parsed.CommandResult.Children.OfType<OptionResult>().Any(result => !result.Implicit && result.Option.Name == name);

    private static bool LooksLikeHost(string word) =>
        word.Contains('@', StringComparison.Ordinal) || (word.Split('-') is [_, .., [_, ..] number] && number.All(char.IsAsciiDigit));

    internal static async Task<string?> FindAsync(CliContext context, ParseResult parsed, Func<CavraClient, Task<string?>> read)
    {
        try
        {
            var server = new ConnectionResolver(context, ConnectionOptions.Read(parsed), "operator").Resolve();
            using var api = new ApiClient(server, context.Delay, new CliOutputPrinter(context, isJson: false).PrintStatus, context.Time);
            return await read(api.Client);
        }
        catch (CliFailureException)
        {
            // The command itself reports a server that cannot be used.
            return null;
        }
    }
}
