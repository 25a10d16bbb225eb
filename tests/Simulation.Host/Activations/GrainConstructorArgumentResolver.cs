using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Resolves the arguments of a grain's constructor.</summary>
internal static class GrainConstructorArgumentResolver
{
    internal static Func<Activation, object?> CreateResolver(ParameterInfo parameter)
    {
        var type = parameter.ParameterType;
        if (parameter.GetCustomAttribute<FromKeyedServicesAttribute>() is { } keyed)
            return activation => ((IKeyedServiceProvider)activation.ActivationServices).GetRequiredKeyedService(type, keyed.Key);
        if (parameter.GetCustomAttribute<PersistentStateAttribute>() is { } state)
            return activation => activation.ActivationServices.GetRequiredService<MemoryGrainStorage>()
                .LoadState(type.GenericTypeArguments[0], activation.GrainId, state.StateName);
        if (parameter.HasDefaultValue)
            return activation => activation.ActivationServices.GetService(type) ?? parameter.DefaultValue;
        return activation => activation.ActivationServices.GetRequiredService(type);
    }
}
