using Cavra.Actors.Redaction;

namespace Cavra.Actors.Simulation;

/// <summary>The secrets of a simulation run, and the production redactor that must mask them.</summary>
internal sealed class PlantedSecrets : IDisposable
{
    private const string Characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=_-@%";
    private readonly Redactor _redactor = new(RedactionRules.BuiltIn);
    private readonly List<IDisposable> _registered = [];

    public PlantedSecrets(Dice dice)
    {
        Values =
        [
            .. Enumerable
                .Range(1, 2)
                .Select(_ => new string([
                    .. Enumerable.Range(0, dice.Between(8, 24)).Select(_ => Characters[dice.Between(0, Characters.Length - 1)]),
                ])),
        ];
        Forms = new(Values);
        foreach (var value in Values) _registered.Add(_redactor.RegisterSecret("cred-simulated", Encoding.UTF8.GetBytes(value)));
    }

    public ImmutableArray<string> Values { get; }

    public SecretForms Forms { get; }

    /// <summary>Opens a redacting output stream, which buffers text that could be the start of a secret.</summary>
    public RedactionStream Open() => _redactor.OpenStream();

    public void Dispose()
    {
        foreach (var registration in _registered) registration.Dispose();
        _redactor.Dispose();
    }
}
