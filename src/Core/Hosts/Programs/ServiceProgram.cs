using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads <c>systemctl</c> and <c>service</c>.</summary>
internal sealed class ServiceProgram : IHostProgram
{
    private static readonly OptionTable SystemctlOptions = new(undoOnly: "q --now --quiet --no-pager --no-ask-password --system");

    public IEnumerable<string> Names => ["systemctl", "service"];

    public IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope)
    {
        if (call.HasUnknownArguments)
            return null;
        if (call.Program == "systemctl")
            return ReadSystemctl(SystemctlOptions.ParseForOperations(call.Arguments, scope, out _));
        if (call.Arguments is not [var name, var action] || NormalizeVerb(action.Text) is not { } verb)
            return null;
        return [CreateOperation(name.Text, verb)];
    }

    private static IEnumerable<HostOperation>? ReadSystemctl(ProgramArguments? arguments)
    {
        if (arguments is { Operands: [{ Text: "daemon-reload" }] })
            return [CreateOperation("systemd", "daemon-reload")];
        if (arguments is not { Operands: [var action, .. var units] } || NormalizeVerb(action.Text) is not { } verb)
            return null;
        string[] verbs = verb switch
        {
            "enable" when arguments.Has("--now") => [verb, "start"],
            "disable" when arguments.Has("--now") => [verb, "stop"],
            _ => [verb],
        };
        return units.SelectMany(unit => verbs.Select(each => CreateOperation(unit.Text, each)));
    }

    private static string? NormalizeVerb(string verb) => verb switch
    {
        "start" or "stop" or "restart" or "reload" or "enable" or "disable" => verb,
        "try-restart" or "reload-or-restart" or "try-reload-or-restart" or "force-reload" => "restart",
        _ => null,
    };

    private static HostOperation CreateOperation(string name, string verb)
    {
        var isName = name is [not '-', ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '@' or ':');
        var isOtherUnit = Path.GetExtension(name) is ".target" or ".mount" or ".automount" or ".swap" or ".slice" or ".scope" or ".device";
        if (!isName || isOtherUnit)
            throw new UnsupportedShellException($"the unit {name}, which is not a single service");
        return new(HostOperationKind.Service, name) { Name = verb };
    }
}
