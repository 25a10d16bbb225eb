using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.WorkerAgent.Execution.Privacy;

/// <summary>Removes the reports of <see cref="ValueReportScript"/> from an output stream, and masks their values in what follows.</summary>
internal sealed class ValueReportStream(Stream source, string nonce, Redactor redactor)
    : MarkedSectionStream(source, ValueReportScript.GetBeginMarker(nonce), ValueReportScript.GetEndMarker(nonce), MaxReportBytes)
{
    private const int MaxReportBytes = 1024 * 1024;

    private HashSet<(string Name, string Value)>? _baseline;

    internal static ValueReportStream? ForCall(ConnectorCall? call, Stream output, Redactor redactor) =>
        call is not null && ValueReportScript.IsUsedBy(call) ? new(output, call.Nonce, redactor) : null;

    protected override void AddSection(byte[]? section)
    {
        if (section is null)
        {
            redactor.MaskEverything();
            return;
        }

        var fields = Encoding.UTF8.GetString(section).Split('\0');
        Array.Clear(section);
        var variables = fields.Skip(1).Chunk(2).Where(pair => pair.Length == 2).Select(pair => (Name: pair[0], Value: pair[1]));
        if (fields[0] == ValueReportScript.Baseline)
        {
            _baseline = [.. variables];
            return;
        }

        var added = variables.Except(_baseline ?? []).Where(variable => CanBePrivate(variable.Name));
        redactor.AddPrivateValues(added.SelectMany(variable => PrivateValues.ListParts(variable.Value)));
    }

    // The output of a substitution has no name.
    private static bool CanBePrivate(string name) => name.Length == 0 || (ShellVariableRules.CanCarry(name) && !PrivateValues.IsSetting(name));
}
