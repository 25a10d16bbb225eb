using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the operations of a call of <c>systemctl</c> or <c>service</c>.</summary>
internal static class ServiceCommandReader
{
    private static readonly ReadOnlyCommandSyntax SystemctlSyntax = new("q --now --quiet --no-pager --no-ask-password --system", "* ...");

    /// <summary>Returns the operations, or null for any other call.</summary>
    public static List<HostOperation>? Read(string program, IReadOnlyList<ShellWord> words)
    {
        if (words.Any(word => word.Dynamic))
            return null;
        if (program == "service")
            return words is [var name, var action] && NormalizeVerb(action.Text) is { } only ? [CreateOperation(name.Text, only)] : null;
        if (program != "systemctl" || SystemctlSyntax.MatchArguments(words, out var parsed) != ReadOnlyMatchResult.ReadOnly)
            return null;
        if (parsed.Operands is [{ Text: "daemon-reload" }])
            return [CreateOperation("systemd", "daemon-reload")];
        if (NormalizeVerb(parsed.Operands[0].Text) is not { } verb)
            return null;
        string[] verbs = verb is "enable" or "disable" && parsed.GetOptionValues("--now").Any()
            ? [verb, verb == "enable" ? "start" : "stop"]
            : [verb];
        return [.. parsed.Operands.Skip(1).SelectMany(unit => verbs.Select(each => CreateOperation(unit.Text, each)))];
    }

    private static string? NormalizeVerb(string verb) => verb switch
    {
        "start" or "stop" or "restart" or "reload" or "enable" or "disable" => verb,
        "try-restart" or "reload-or-restart" or "try-reload-or-restart" or "force-reload" => "restart",
        _ => null,
    };

    private static HostOperation CreateOperation(string name, string verb) =>
        name is [not '-', ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '@' or ':')
        && Path.GetExtension(name) is not (".target" or ".mount" or ".automount" or ".swap" or ".slice" or ".scope" or ".device")
            ? new(HostOperationKind.Service, name) { Name = verb }
            : throw new UnsupportedShellException($"the unit {name}, which is not a single service");
}
