using System.Reflection;

namespace Quorate.Jobs;

/// <summary>Connects the stored arguments of a one-off job to its class.</summary>
/// <param name="Bind">Reads the arguments of a job, and returns the call that runs it.</param>
internal sealed record OneOffHandler(int Parallelism, Func<JobArguments, byte[], JobTicket, (JobCall Call, ArgumentChange? Change)> Bind)
{
    public static OneOffHandler Of<T>(int parallelism)
        where T : IQuorateJobArguments =>
        parallelism is >= 1 and <= 1_000
            ? new(parallelism, BindTo<T>)
            : throw new ArgumentException($"The job {NameOf(typeof(T))} has an invalid option: Parallelism must be from 1 to 1,000.");

    /// <summary>Uses the full name, so that the handler of Users.Delete never runs a job of the type Files.Delete.</summary>
    public static string NameOf(Type arguments)
    {
        if (arguments.IsAbstract || arguments.IsGenericType)
            throw new ArgumentException(
                $"{arguments} cannot identify a job, because it is abstract or generic. Use the job's own class or record."
            );
        string name = arguments.GetCustomAttribute<QuorateJobNameAttribute>()?.Name ?? arguments.FullName!.Replace('+', '.');
        return JobDefinition.IsName(name)
            ? name
            : throw new ArgumentException($"The job name of {arguments} {JobDefinition.NameRule}. Set it with [QuorateJobName].");
    }

    private static (JobCall, ArgumentChange?) BindTo<T>(JobArguments format, byte[] bytes, JobTicket ticket)
        where T : IQuorateJobArguments
    {
        var (arguments, change) = format.Read<T>(bytes, ticket);
        return ((job, context, token) => ((IQuorateJob<T>)job).RunAsync(arguments, context, token), change);
    }
}
