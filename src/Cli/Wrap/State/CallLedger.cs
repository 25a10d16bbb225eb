namespace Cavra.Actors.Cli.Wrap.State;

/// <summary>What the calls of one wrapper must know about each other. It holds no commands, input or output.</summary>
internal sealed class CallLedger
{
    /// <summary>The calls whose result has not been delivered.</summary>
    public List<CallRecord> Calls { get; set; } = [];

    /// <summary>Why each script can make no more changes.</summary>
    public Dictionary<string, string> StoppedScripts { get; set; } = new(StringComparer.Ordinal);

    /// <summary>The ticket of each environment that calls have used.</summary>
    public Dictionary<string, string> Tickets { get; set; } = new(StringComparer.Ordinal);

    /// <summary>The messages that the wrapper has yet to print.</summary>
    public List<string> Notices { get; set; } = [];

    /// <summary>The runs whose downloads the wrapper discards, once no call can need them.</summary>
    public HashSet<long> Downloads { get; set; } = [];

    /// <summary>The number of changes so far, which tells whether an earlier read is still current.</summary>
    public int ChangeCount { get; set; }

    public bool HasEnded { get; set; }

    internal static string[] ListPossibleTickets(string first) => [first, $"{first}-dev", $"{first}-staging", $"{first}-prod"];

    internal CallRecord? Find(string fingerprint) => Calls.Find(call => call.Fingerprint == fingerprint);

    internal void Forget(string key) => Calls.RemoveAll(call => call.Key == key);

    /// <summary>Keeps a finished change for its retry, without blocking other changes.</summary>
    internal void Settle(string key)
    {
        Calls.RemoveAll(call => call.Key == key && !call.IsChange);
        Calls.Find(call => call.Key == key)?.IsSettled = true;
    }

    internal void NoteWaiting(string key, DateTimeOffset now) => Calls.Find(call => call.Key == key)?.WaitedAt = now;

    /// <summary>A ticket's investigation has one environment, so each further environment gets a ticket that is named after the first.</summary>
    internal string SelectTicket(string first, string environment)
    {
        Tickets.TryAdd(environment, Tickets.Count == 0 ? first : $"{first}-{environment}");
        return Tickets[environment];
    }
}

/// <summary>A call that a retry can join.</summary>
/// <param name="Fingerprint">The hash of its target, arguments, input and files.</param>
/// <param name="Key">Its request's idempotency key. That of a change is recorded before the request is sent.</param>
/// <param name="Script">The script that made the call.</param>
internal sealed record CallRecord(string Fingerprint, string Key, string Ticket, string Script, bool IsChange)
{
    /// <summary>Null until the server's response has been recorded.</summary>
    public long? Run { get; set; }

    /// <summary>When a call last waited for the run.</summary>
    public DateTimeOffset WaitedAt { get; set; }

    /// <summary>The ledger's <see cref="CallLedger.ChangeCount"/> when the call was made.</summary>
    public int ChangeCount { get; set; }

    /// <summary>Whether the run has ended with a known outcome, but its caller may not have got all of the result.</summary>
    public bool IsSettled { get; set; }

    /// <summary>Whether the wrapper has already tried to withdraw the run.</summary>
    public bool IsAbandoned { get; set; }
}
