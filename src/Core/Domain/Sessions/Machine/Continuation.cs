namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The next action of <see cref="SessionMachine"/> after one of its parts has emitted events. A caller must pass it on.</summary>
internal enum Continuation
{
    /// <summary>End the turn, because the run has ended or needs another input.</summary>
    Wait,

    /// <summary>Choose the next action.</summary>
    Advance,

    /// <summary>Choose the next action, and start a retry even if its delay has not passed.</summary>
    AdvanceWithoutDelay,

    /// <summary>Queue for a worker if the next step lacks one, and otherwise advance without delay.</summary>
    Resume,

    /// <summary>Repeat the current choice, because a step was skipped, received values or passed its gate.</summary>
    Repeat,
}
