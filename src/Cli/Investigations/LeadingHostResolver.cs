using System.CommandLine;
using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.CommandAnalysis.Kubernetes;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>
/// Rewrites <c>do HOST COMMAND</c> as <c>do --hosts HOST -- COMMAND</c>, and likewise for a cluster. This precedes parsing, because only the
/// inventory tells a host from a program, and that decides whose option the <c>-h</c> in <c>do web-1 df -h</c> is.
/// </summary>
internal static class LeadingHostResolver
{
    private static readonly string[] TargetOptions = ["--hosts", "--cluster"];

    /// <summary>Returns null if the arguments do not start with a host or a cluster.</summary>
    internal static async Task<IReadOnlyList<string>?> RewriteAsync(CliContext context, Command root, string[] args)
    {
        if (args is not ["do" or "exec", ..]) return null;
        var (options, words) = DoArgumentSplitter.SplitAfterHost(root.Subcommands.First(command => command.Name == "do"), args);
        if (words is not [var target, _, ..] || target.AsSpan().ContainsAny("/= ")) return null;
        var parsed = CliApplication.Parse(root, [.. options, "--", .. words]);
        if (UsageErrorFormatter.GetErrors(parsed).Count > 0) return null;
        if (parsed.CommandResult.Children.OfType<OptionResult>().Any(result => !result.Implicit && TargetOptions.Contains(result.Option.Name)))
            return null;

        var name = target.Split('@')[^1];
        if (name is "" or ['.', ..]) return null;
        var login = await FindAsync(context, parsed, async api => await api.Hosts[name].GetAsync(context.CancellationToken) is var host
            && host.Name == name ? host.User : null);
        if (login is null && words.Skip(1).SelectMany(word => word.Split(' ', '(')).Any(KubeCall.IsClient)
            && await FindAsync(context, parsed, async api => (await api.KubeClusters[target].GetAsync(context.CancellationToken)).Name) == target)
            return [options[0], "--cluster", target, .. options.Skip(1), "--", .. words.Skip(1)];
        // The server then says that the host is unknown or restricted, instead of asking someone to approve it as a program.
        if (login is null && (args.Contains("--") || words[1].StartsWith('-') || !LooksLikeHost(target))) return null;
        if (login is not null && target != name && target != $"{login}@{name}")
            throw new CliFailureException($"Cavra logs in to {name} as {login}. To run as another user, add --become USER.", ExitCodes.Usage);
        return [options[0], "--hosts", name, .. options.Skip(1), "--", .. words.Skip(1)];
    }

    private static bool LooksLikeHost(string word) =>
        word.Contains('@', StringComparison.Ordinal) || (word.Split('-') is [_, .., [_, ..] number] && number.All(char.IsAsciiDigit));

    private static async Task<string?> FindAsync(CliContext context, ParseResult parsed, Func<CavraClient, Task<string?>> read)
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
