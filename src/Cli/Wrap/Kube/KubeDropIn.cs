using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Kubernetes.Typed;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Cli.Wrap.Ssh;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;
using KubernetesCluster = Cavra.Actors.Client.Models.KubernetesCluster;

namespace Cavra.Actors.Cli.Wrap.Kube;

/// <summary>Translates a call of kubectl or helm.</summary>
internal static class KubeDropIn
{
    private const int MaxListedContexts = 20;

    internal static async Task<WrappedCall> TranslateAsync(CallContext context, string program, string[] words)
    {
        var arguments = KubeArguments.Parse(program, words);
        var (cluster, defaultNamespace) = await SelectClusterAsync(context, program, arguments);
        arguments.Check();
        KubeVariables.Check(context.Console, program);
        var request = new CommandOfHandRequest
        {
            Command = ShellQuoting.FormatCommand(arguments.Words),
            Cluster = cluster.Name,
            DefaultNamespace = (program == "helm" ? context.Console.GetVariable("HELM_NAMESPACE") : null) ?? defaultNamespace,
        };
        var ticket = context.SelectTicket(cluster.Environment);
        string[] identity = [cluster.Name, request.DefaultNamespace ?? "", .. arguments.Words];
        if (arguments.Call is { IsHelm: false, Verb: "cp" })
            return await TranslateCopyAsync(context, request, ticket, identity);

        CheckFiles(context, arguments.Call);
        var isDocument = KubeCommandPreparer.ReadsDocument(request.Command);
        var maxBytes = isDocument ? LocalFiles.MaxUnpackedBytes : PipedInputReader.MaxBytes;
        var (input, lateInput) = ReadsInput(arguments.Call) ? await context.OpenInputAsync(request.Command, maxBytes) : (PipedData.Empty, null);
        var preparer = new KubeCommandPreparer(context.Api);
        await preparer.TryPrepareAsync(request, new(ticket, null), isDocument && !input.IsEmpty ? input.GetAll() : null);
        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, identity, preparer.ListContents());
        var call = new WrappedCall(ticket, fingerprint, PrepareAsync) { LateInput = lateInput };
        return await call.WithStreamsAsync(context, request, isDocument ? PipedData.Empty : input);

        async Task<CommandOfHandRequest> PrepareAsync()
        {
            await preparer.UploadAsync(request);
            return request;
        }
    }

    /// <summary>For a cluster on loopback, this replaces the process with the real program.</summary>
    private static async Task<(KubernetesCluster Cluster, string? Namespace)> SelectClusterAsync(
        CallContext context, string program, KubeArguments arguments)
    {
        var console = context.Console;
        if (program == "helm" && console.GetVariable("HELM_KUBEAPISERVER") is not null)
            throw new CliFailureException("HELM_KUBEAPISERVER cannot select a cluster here, so nothing was sent. Name a context instead.");
        var contexts = KubeContexts.Read(console, arguments.Kubeconfig ?? console.GetVariable("KUBECONFIG"));
        var inventory = await context.Api.Client.KubeClusters.ListAsync(context.Api.CancellationToken).ToListAsync(context.Api.CancellationToken);
        var option = program == "helm" ? "--kube-context" : "--context";
        var name = arguments.Context ?? (program == "helm" ? console.GetVariable("HELM_KUBECONTEXT") : null) ?? contexts.Current;
        if (name is not null && contexts.Find(name) is { } selected)
        {
            var isSuppliedLocal = selected.Cluster == SuppliedKubeconfig.LocalCluster && context.Settings.LocalContexts.Contains(name);
            if (isSuppliedLocal || contexts.IsLocal(selected, inventory))
                throw ExecuteLocally(context, arguments, option, selected, isSuppliedLocal);
            if (contexts.Map(selected, inventory) is { } cluster)
                return (cluster, selected.Namespace);
        }

        var problem = name is null ? "no context is selected" : $"the context '{name}' does not mean exactly one of Cavra's clusters";
        var usable = contexts.All.Where(other => contexts.Map(other, inventory) is not null).Select(other => other.Name)
            .Take(MaxListedContexts).ToList();
        var advice = usable.Count > 0 ? $"Add {option} with one of: {string.Join(", ", usable)}" : "This kubeconfig has no context for any of them.";
        throw new CliFailureException($"{problem}, so nothing was sent. {advice}");
    }

    private static CliFailureException ExecuteLocally(
        CallContext context, KubeArguments arguments, string option, KubeconfigContext selected, bool isSupplied)
    {
        arguments.CheckConnection();
        List<string> selection = [$"{option}={selected.Name}"];
        if (isSupplied)
            Environment.SetEnvironmentVariable("KUBECONFIG", context.Settings.OwnKubeconfig);
        else if (arguments.Kubeconfig is { } file)
            selection.Add($"--kubeconfig={file}");

        // The program may have changed the namespace in the supplied kubeconfig.
        var hasNamespace = arguments.Call.Namespace is not null || (arguments.Call.IsHelm && context.Console.GetVariable("HELM_NAMESPACE") is not null);
        var own = isSupplied ? KubeContexts.Read(context.Console, context.Settings.OwnKubeconfig).Find(selected.Name) : selected;
        if (!hasNamespace && selected.Namespace is { } name && name != own?.Namespace)
            selection.Add($"--namespace={name}");

        // A plugin's name must come before any option.
        var leading = arguments.Words.Skip(1).TakeWhile(word => word != "--").ToList();
        return RealPrograms.Execute(context.Console, arguments.Words[0], [.. leading, .. selection, .. arguments.Words.Skip(1 + leading.Count)]);
    }

    private static bool ReadsInput(KubeCall call) => call.Has("-i", "-it", "-ti", "--stdin") && !call.IsHelm
        || call.Options.Exists(option => option.Value?.Split('=')[^1] is "-" or "/dev/stdin");

    /// <summary><c>cavra do</c> takes a missing absolute path for one on the worker.</summary>
    private static void CheckFiles(CallContext context, KubeCall call)
    {
        var paths = KubeFileFinder.Find(call).Where(file => !file.IsUrl && (file.Kind != KubeFileKind.Chart || file.Path is ['/' or '.', ..]))
            .SelectMany(file => Exists(file.Path) ? [] : file.Path.Split(','));
        if (paths.FirstOrDefault(path => !Exists(path.Split('=')[^1])) is { } missing)
            throw new ProgramFailureException($"the path \"{missing}\" does not exist");
        if (call.Options.Find(option => option.Value?.Split('=')[^1].StartsWith("/dev/fd/", StringComparison.Ordinal) == true) is { } piped)
            throw new CliFailureException($"{piped.Name} names a process substitution, so nothing was sent. Pipe the data in, or save it to a file.");

        bool Exists(string path) => Path.Exists(Path.Combine(context.Console.CurrentDirectory, path));
    }

    private static async Task<WrappedCall> TranslateCopyAsync(CallContext context, CommandOfHandRequest request, string ticket, string[] identity)
    {
        var copy = PodCopy.Parse(request.Command!) ?? throw new CliFailureException("use `kubectl cp FILE POD:PATH` or `kubectl cp POD:FILE PATH`.");
        var destination = copy.FindDestination(context.Api);
        var content = copy.IsUpload ? await ScpDropIn.HashFileAsync(context, copy.LocalPath) : [];
        PreparedUpload? upload = null;
        return new(ticket, WrappedCall.ComputeFingerprint(context.Settings.Id, identity, content), PrepareAsync)
        {
            Effect = copy.IsUpload ? CallEffect.Change : CallEffect.Download,
            FinishAsync = FinishAsync,
        };

        async Task<CommandOfHandRequest> PrepareAsync()
        {
            upload = await copy.PrepareAsync(context.Api, request, new(ticket, null));
            return request;
        }

        Task FinishAsync(long run) => destination is null
            ? upload?.ReleaseAsync(context.Api) ?? Task.CompletedTask
            : new FileDownloader(context.Api) { NewFileMode = LocalDestination.UsualMode }.FetchAsync(run, destination);
    }
}
