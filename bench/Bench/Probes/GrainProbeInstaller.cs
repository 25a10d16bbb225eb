using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Bench.Probes;

/// <summary>Adds <see cref="GrainLoadProbe"/> to an unmodified server while its host is being built.</summary>
internal sealed class GrainProbeInstaller : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    internal static void Install() => _ = DiagnosticListener.AllListeners.Subscribe(new GrainProbeInstaller());

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting") _ = value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is not { Key: "HostBuilding", Value: IHostBuilder builder }) return;
        builder.ConfigureServices(services => services
            .AddSingleton<GrainLoadProbe>()
            .AddSingleton<IIncomingGrainCallFilter>(s => s.GetRequiredService<GrainLoadProbe>())
            .AddHostedService(s => s.GetRequiredService<GrainLoadProbe>()));
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }
}
