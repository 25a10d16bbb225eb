using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads the calls of one family of programs. Register it in <see cref="HostPrograms"/>.</summary>
/// <remarks>
/// Workers read the plan's commands again, so a reader must keep its results for stored plans. The read-only proof has its own tables, so that
/// a mistake here cannot make a change look like a read.
/// </remarks>
internal interface IHostProgram
{
    IEnumerable<string> Names { get; }

    /// <summary>Returns the smallest set that knows the call.</summary>
    ProgramSet GetSet(ProgramCall call) => ProgramSet.Basic;

    /// <summary>Returns the smallest set that can undo the call.</summary>
    ProgramSet GetUndoSet(ProgramCall call) => GetSet(call);

    /// <summary>Returns every change that the call makes, for its diff and undo, or null if they are not known.</summary>
    /// <exception cref="CommandAnalysis.Proof.UnsupportedShellException">They are not known, for the reason in the message.</exception>
    IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope) => null;

    /// <summary>Returns how a host lists what the call affects, or null if it cannot.</summary>
    ProbeCall? ReadMatches(ProgramCall call) => null;

    /// <summary>Returns how a call without matches can change those of later calls, or null to derive that from its operations.</summary>
    HostImpact? ReadImpact(ProgramCall call) => null;

    /// <summary>Returns whether people expect an undo for the call, so that its approval must say why it has none.</summary>
    bool IsUndoExpected(ProgramCall call) => false;
}
