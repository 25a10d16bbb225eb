using Cavra.Actors.Redaction;

namespace Cavra.Actors.Simulation;

/// <summary>The secrets of a simulation run, and the production redactor that must mask them.</summary>
internal sealed class SimulatedSecrets : IDisposable
{
    private const string Characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=_-@%";
    private readonly Redactor _redactor = new(RedactionRules.BuiltIn);
    private readonly List<IDisposable> _registered = [];

    public SimulatedSecrets(SeededRandom random)
    {
        Values =
        [
            .. Enumerable
                .Range(1, 2)
                .Select(_ => new string([
                    .. Enumerable.Range(0, random.NextInt(8, 24)).Select(_ => Characters[random.NextInt(0, Characters.Length - 1)]),
                ])),
        ];
        LeakDetector = new(Values);
        foreach (var value in Values) _registered.Add(_redactor.RegisterSecret("cred-simulated", Encoding.UTF8.GetBytes(value)));
    }

    public ImmutableArray<string> Values { get; }

    public SecretLeakDetector LeakDetector { get; }

    /// <summary>Opens a redacting output stream, which buffers text that could be the start of a secret.</summary>
    public RedactionStream OpenRedactionStream() => _redactor.OpenStream();

    public void Dispose()
    {
        foreach (var registration in _registered) registration.Dispose();
        _redactor.Dispose();
    }
}
