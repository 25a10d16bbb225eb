using System.Collections.Concurrent;
using Cavra.Actors.Reporting;
using Xunit.Runner.Common;
using Xunit.Sdk;

[assembly: RegisterRunnerReporter(typeof(ClassTimeReporter))]

namespace Cavra.Actors.Reporting;

/// <summary>
/// xUnit's default reporter, which also logs the time of each test class for <c>.ci/test</c>. A TRX file omits the time of fixtures.
/// </summary>
internal sealed class ClassTimeReporter : IRunnerReporter
{
    public bool CanBeEnvironmentallyEnabled => false;

    public bool IsEnvironmentallyEnabled => false;

    public bool ForceNoLogo => false;

    public string Description => "also show the time of each test class";

    public string RunnerSwitch => "classTimes";

    public ValueTask<IRunnerReporterMessageHandler> CreateMessageHandler(IRunnerLogger logger, IMessageSink? diagnosticMessageSink) =>
        new(new Handler(logger));

    /// <summary>A collection runs one class at a time. Its first class is charged for starting the collection's fixtures.</summary>
    private sealed class Handler(IRunnerLogger logger) : DefaultRunnerReporterMessageHandler(logger)
    {
        private readonly ConcurrentDictionary<string, DateTimeOffset> _startsByCollection = new();

        protected override void HandleTestCollectionStarting(MessageHandlerArgs<ITestCollectionStarting> args)
        {
            _startsByCollection[args.Message.TestCollectionUniqueID] = args.Message.StartTime;
            base.HandleTestCollectionStarting(args);
        }

        protected override void HandleTestClassFinished(MessageHandlerArgs<ITestClassFinished> args)
        {
            var finished = args.Message;
            var elapsed = finished.FinishTime - _startsByCollection[finished.TestCollectionUniqueID];
            var name = MetadataCache.TryGetClassMetadata(finished)?.TestClassName;
            Logger.LogImportantMessage($"[Class Time] {elapsed.TotalSeconds:0.0}\t{finished.ExecutionTime:0.0}\t{name}");
            _startsByCollection[finished.TestCollectionUniqueID] = finished.FinishTime;
            base.HandleTestClassFinished(args);
        }
    }
}
